#pragma once

#include <charconv>
#include <concepts>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "meta/settings_service.h"

namespace predastore::meta {

// The stored form of a setting's value. A struct provides `std::string encode() const` and
// `static std::optional<T> decode(std::string_view)`. Stored forms never change.
template <class T>
struct SettingCodec {
  static std::string encode(const T& value) { return value.encode(); }
  static std::optional<T> decode(std::string_view text) { return T::decode(text); }
};

template <>
struct SettingCodec<std::string> {
  static std::string encode(const std::string& value) { return value; }
  static std::optional<std::string> decode(std::string_view text) { return std::string{text}; }
};

template <std::integral T>
struct SettingCodec<T> {
  static std::string encode(T value) { return std::to_string(value); }
  static std::optional<T> decode(std::string_view text) {
    T value{};
    const auto parsed = std::from_chars(text.data(), text.data() + text.size(), value);
    return parsed.ec == std::errc{} ? std::optional{value} : std::nullopt;
  }
};

// A typed replicated setting, or a family of settings whose names are `name` followed by an id.
// An empty value counts as absent. meta/settings.h registers every name.
template <class T>
struct Setting {
  using Codec = SettingCodec<T>;
  using Members = std::vector<std::pair<std::string, T>>;  // by id, sorted

  std::string_view name;

  std::string key(std::string_view id = {}) const { return std::string{name}.append(id); }

  // Corruption if the stored value does not decode.
  Task<Result<std::optional<T>>> get(SettingsService& meta, Instant deadline,
                                     std::string id = {}) const {
    PREDA_CO_TRY(const auto text, co_await meta.get_setting(key(id), deadline));
    co_return decode(text, id);
  }

  Task<Result<void>> put(SettingsService& meta, const T& value, Instant deadline,
                         std::string_view id = {}) const {
    return meta.put_setting(key(id), Codec::encode(value), deadline);
  }

  Task<Result<void>> clear(SettingsService& meta, Instant deadline,
                           std::string_view id = {}) const {
    return meta.put_setting(key(id), {}, deadline);
  }

  // Replaces the value by `change(current)`, which returns Result<std::optional<T>>; nullopt
  // deletes the setting. Conflict if another writer changed it in between.
  template <class Change>
  Task<Result<void>> update(SettingsService& meta, const Change& change, Instant deadline,
                            std::string id = {}) const {
    SettingChange swap{key(id), {}, {}};
    PREDA_CO_TRY(swap.expected, co_await meta.get_setting(swap.name, deadline));
    PREDA_CO_TRY(auto current, decode(swap.expected, id));
    PREDA_CO_TRY(const auto next, Result<std::optional<T>>{change(std::move(current))});
    if (next) swap.value = Codec::encode(*next);
    co_return co_await meta.change_setting(std::move(swap), deadline);
  }

  Task<Result<Members>> list(SettingsService& meta, Instant deadline) const {
    constexpr std::uint32_t kPageEntries = 1000;
    Members members;
    for (std::string after;;) {
      PREDA_CO_TRY(const auto page,
                   co_await meta.list_settings(key(), after, kPageEntries, deadline));
      for (const auto& [full_name, text] : page.settings) {
        std::string id = full_name.substr(name.size());
        PREDA_CO_TRY(auto value, decode(text, id));
        if (value) members.emplace_back(std::move(id), std::move(*value));
      }
      if (!page.is_truncated || page.settings.empty()) co_return members;
      after = page.settings.back().first;
    }
  }

  Result<std::optional<T>> decode(const std::optional<std::string>& text,
                                  std::string_view id = {}) const {
    if (!text || text->empty()) return std::optional<T>{};
    if (auto value = Codec::decode(*text)) return value;
    return make_error(ErrorCode::Corruption, "cannot decode the cluster setting " + key(id));
  }
};

}  // namespace predastore::meta
