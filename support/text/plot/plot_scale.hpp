#pragma once

#include <cstddef>
#include <string>
#include <vector>

namespace lockstep::plot {

/// Maps values to positions on a logarithmic axis. An axis with zero begins with a band from zero
/// to `low`. Within the band, the positions are linear.
class Scale {
public:
    /// `low` and `high` must be above 0. The axis goes from `from` to `to`; `from` may be greater
    /// than `to`.
    static Scale of(double low, double high, double from, double to);
    /// Adds a band of the length `band` for values from zero to `low`.
    static Scale with_zero(double low, double high, double from, double to, double band);

    /// Makes a linear axis.
    static Scale linear(double low, double high, double from, double to);

    /// Returns a position that is always on the axis. Infinity is at its end.
    double at(double value) const;
    /// Returns at most `most` round values for ticks. Zero comes in addition if the axis has a band
    /// for it.
    std::vector<double> ticks(std::size_t most) const;
    bool zero() const { return band_ != 0; }
    double low() const { return low_; }

private:
    double low_ = 1;
    double high_ = 10;
    double from_ = 0;
    double to_ = 1;
    bool linear_ = false;
    double band_ = 0;  ///< negative if `to` is less than `from`
};

/// The range of the values that an axis must show. Infinite values, and values that are not above
/// 0, are ignored.
struct Extent {
    double low = 0;
    double high = 0;
    void take(double value);
    bool empty() const { return high == 0; }
    /// Widens the range until `high` / `low` is at least `least_ratio`, and then by the factor
    /// `pad` on both sides.
    void widen(double least_ratio, double pad);
    /// Widens the range to round values: 1, 2 or 5 times a power of ten.
    void round();
};

/// "0.1", "20", "1,000", "20k".
std::string tick_text(double value);

}  // namespace lockstep::plot
