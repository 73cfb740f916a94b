# A GC log with 100,000 pauses in 30 days. Most take 5 to 200 ms, and every 10,000th some seconds.
BEGIN {
    for (i = 1; i <= 100000; ++i) {
        ms = i % 10000 == 0 ? i / 10 : 5 + i * 7919 % 196
        printf "[%.3fs][info][gc] GC(%d) Pause Young (Normal) 90M->20M(512M) %d.000ms\n", i * 25.92, i, ms
    }
}
