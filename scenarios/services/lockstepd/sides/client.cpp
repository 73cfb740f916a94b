// How a real client writes its calls and reads their answers.
#include "core/holder/http.hpp"
#include "scenarios/services/lockstepd/sides/client_words.hpp"

namespace lockstep {

base_calls::Part lockstep_own_client() {
    return [](base_calls::Reading in) {
        const holder::Call call = sides::read_call(in);
        const std::string_view text = in.text();
        base_calls::Words out;
        if (const auto status = static_cast<int>(in.word()); status != 0) {
            sides::put_answer(holder::read_answer(call, status, text).answer, out);
        } else {
            const holder::CallText written = holder::text_of(call, std::string(text));
            out.put(written.method, written.target, written.body);
        }
        return std::move(out.bytes);
    };
}

}  // namespace lockstep
