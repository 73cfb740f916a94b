#include "support/input/text_source.hpp"

#include "core/base/format.hpp"
#include "support/input/limits.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <sys/stat.h>
#include <unistd.h>
#include <utility>

namespace lockstep::input {
namespace {

constexpr std::size_t block_size = std::size_t{1} << 15;
/// Enough to recognise compression, archives and encodings.
constexpr std::size_t head_size = 1'024;

/// Names a binary format that people pass by mistake, and says how to get text from it.
std::optional<std::string> advice_for_binary(std::string_view head) {
    using std::string_view_literals::operator""sv;
    struct Signature {
        std::size_t offset;
        std::string_view magic, name, advice;
    };
    static constexpr std::array<Signature, 10> signatures{{
        {0, "\x28\xb5\x2f\xfd", "zstd", "unpack it with zstdcat"},
        {0, "\xfd\x37zXZ", "xz", "unpack it with xzcat"},
        {4, "1AY&SY", "bzip2", "unpack it with bzcat"},
        {0, "\x04\x22\x4d\x18", "lz4", "unpack it with lz4cat"},
        {0, "\x1f\x8b", "gzip inside gzip", "unpack it once with zcat"},
        {0, "PK\x03\x04", "zip or xlsx", "unpack it with unzip, or save the sheet as CSV"},
        {0, "\xd0\xcf\x11\xe0", "xls", "save the sheet as CSV"},
        {256, "\0ustar"sv, "tar", "unpack it with tar -xf"},
        {0, "LPKSHHRH", "a systemd journal", "print it with journalctl --file"},
        {0, "JEPSEN\0"sv, "a Jepsen test", "pass the history.edn beside it"},
    }};
    for (const Signature& known : signatures)
        if (head.size() > known.offset && head.substr(known.offset).starts_with(known.magic))
            return fmt::format(
                "this is a binary file ({}); expected text, plain or compressed with gzip; {}",
                known.name, known.advice);
    return std::nullopt;
}

}  // namespace

TextSource::TextSource(int fd, std::string path) : fd_(fd), origin_{std::move(path)} {
    struct stat status{};
    known_size_ = ::fstat(fd, &status) == 0 && S_ISREG(status.st_mode);
}

bool TextSource::append_to(std::string& text) {
    if (!begun_) begin();
    if (plain_.empty()) return append_plain(text);
    text += std::exchange(plain_, {});
    return true;
}

void TextSource::begin() {
    begun_ = true;
    while (plain_.size() < head_size && append_stored(plain_)) {
    }
    if (is_gzip(plain_)) {
        gunzip_ = std::make_unique<Gunzip>();
        origin_.gzipped = true;
        packed_.swap(plain_);
        append_plain(plain_);
    }
    auto advice = advice_for_binary(plain_);
    if (!advice)
        advice = text::refuse_wide_file(std::string_view(plain_).substr(0, head_size), origin_);
    if (advice) {
        failure_ = std::move(advice);
        plain_.clear();
    }
}

bool TextSource::append_plain(std::string& out) {
    const std::size_t had = out.size();
    if (failure_ || !(gunzip_ ? append_unzipped(out) : append_stored(out))) return false;
    check_limits(std::string_view(out).substr(had));
    return true;
}

void TextSource::check_limits(std::string_view block) {
    if (known_size_ && !gunzip_) return;
    const bool only_zeros =
        block.front() == '\0' && block.substr(1) == block.substr(0, block.size() - 1);
    (only_zeros ? zero_bytes_ : excess_) += block.size();
    excess_ -= std::min(excess_, packed_used_ * limits::expansion);
    if (zero_bytes_ > limits::zeros)
        failure_ = fmt::format(
            "found more than {} MiB of zero bytes; expected text; remove them with tr -d '\\0'",
            limits::zeros / limits::mebibyte);
    if (gunzip_ && excess_ > limits::free_expansion)
        failure_ = fmt::format(
            "the compressed data expands to more than {} times its size; if that is right, unpack "
            "it with zcat",
            limits::expansion);
}

bool TextSource::append_stored(std::string& out) {
    if (at_end_) return false;
    const std::size_t had = out.size();
    if (fd_ < 0) {
        out += memory_.substr(bytes_, block_size);
    } else {
        out.resize(had + block_size);
        ssize_t count = 0;
        do {
            count = ::read(fd_, out.data() + had, block_size);
        } while (count < 0 && errno == EINTR);
        if (count < 0) failure_ = fmt::format("cannot be read: {}", std::strerror(errno));
        out.resize(had + static_cast<std::size_t>(std::max<ssize_t>(count, 0)));
    }
    bytes_ += out.size() - had;
    at_end_ = out.size() == had;
    return !at_end_;
}

bool TextSource::append_unzipped(std::string& out) {
    out.resize(out.size() + block_size);
    char* room = out.data() + out.size() - block_size;
    std::size_t left = block_size;
    packed_used_ = 0;
    while (left > 0 && !failure_) {
        if (packed_.empty() && !append_stored(packed_)) {
            if (!gunzip_->between() && !failure_)
                failure_ =
                    "the compressed data ends too early: the file was cut off; to use the part "
                    "before, unpack it with zcat";
            break;
        }
        std::string_view rest = packed_;
        if (gunzip_->between() && rest.front() == '\0')  // archives on tape are padded with zeros
            rest.remove_prefix(std::min(rest.find_first_not_of('\0'), rest.size()));
        else if (gunzip_->step(rest, room, left) == Gunzip::State::Damaged)
            failure_ = "the compressed data is damaged";
        packed_used_ += packed_.size() - rest.size();
        packed_.erase(0, packed_.size() - rest.size());
    }
    out.resize(out.size() - left);
    return left < block_size;
}

}  // namespace lockstep::input
