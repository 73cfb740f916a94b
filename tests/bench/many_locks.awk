# A correct history in which each of 100,000 locks is acquired, used for a write, and released.
function line(op, type, fields) {
    printf "{\"time\":%d000000,\"process\":\"p%d\",\"op\":\"%s\",\"type\":\"%s\"%s}\n", ++ms, i % 10, op, type, fields
}
BEGIN {
    for (i = 1; i <= 100000; ++i) {
        lock = ",\"lock\":\"order-" i "\""
        token = ",\"token\":" i
        line("acquire", "call", lock ",\"ttl\":10000000000"); line("acquire", "ok", token)
        line("write", "call", lock token); line("write", "ok", "")
        line("release", "call", lock token); line("release", "ok", "")
    }
}
