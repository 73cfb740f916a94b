#ifdef LOCKSTEP_HAS_CURL
#include "extras/real/live/own/http.hpp"

#include "support/text/text.hpp"

#include <curl/curl.h>
#include <new>
#include <utility>

namespace lockstep::real::live {
namespace {

std::size_t append_to_string(char* data, std::size_t one, std::size_t count, void* text) {
    static_cast<std::string*>(text)->append(data, one * count);
    return one * count;
}

}  // namespace

Http::Http(const Access& access) : curl_(curl_easy_init(), curl_easy_cleanup) {
    if (!curl_) throw std::bad_alloc();
    curl_easy_setopt(curl_.get(), CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(curl_.get(), CURLOPT_PROXY, "");
    curl_easy_setopt(curl_.get(), CURLOPT_WRITEFUNCTION, append_to_string);
    for (const auto& [option, path] :
         {std::pair(CURLOPT_CAINFO, access.authority),
          std::pair(CURLOPT_SSLCERT, access.certificate), std::pair(CURLOPT_SSLKEY, access.key)})
        if (!path.empty()) curl_easy_setopt(curl_.get(), option, path.c_str());
}

HttpAnswer Http::call(const char* method, const std::string& url, const std::string& body,
                      Duration timeout, const std::vector<std::string>& headers) {
    std::unique_ptr<curl_slist, decltype(&curl_slist_free_all)> list(nullptr, curl_slist_free_all);
    for (const std::string& header : headers)
        list.reset(curl_slist_append(list.release(), header.c_str()));
    HttpAnswer answer;
    CURL* const curl = curl_.get();
    curl_easy_setopt(curl, CURLOPT_URL, url.c_str());
    curl_easy_setopt(curl, CURLOPT_CUSTOMREQUEST, method);
    curl_easy_setopt(curl, CURLOPT_HTTPHEADER, list.get());
    curl_easy_setopt(curl, CURLOPT_POSTFIELDSIZE, static_cast<long>(body.size()));
    curl_easy_setopt(curl, CURLOPT_POSTFIELDS, body.c_str());
    curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, static_cast<long>(timeout.ns / milliseconds(1).ns));
    curl_easy_setopt(curl, CURLOPT_WRITEDATA, &answer.body);
    const CURLcode code = curl_easy_perform(curl);
    if (code == CURLE_OK)
        curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &answer.status);
    else
        answer.problem = curl_easy_strerror(code);
    if (code == CURLE_OPERATION_TIMEDOUT) answer.problem += " after " + text::span_text(timeout);
    return answer;
}

std::string Http::escaped(const std::string& text) const {
    const std::unique_ptr<char, decltype(&curl_free)> encoded(
        curl_easy_escape(curl_.get(), text.data(), static_cast<int>(text.size())), curl_free);
    if (!encoded) throw std::bad_alloc();
    return encoded.get();
}

}  // namespace lockstep::real::live
#endif
