#pragma once

#include <optional>
#include <string>

#include "meta/client/write_contexts.h"
#include "meta/service/proposer.h"
#include "meta/service/query_client.h"
#include "meta/settings_service.h"

namespace predastore::meta {

// Settings by commands and queries to whichever replica leads.
class ReplicatedSettings : public virtual SettingsService {
 public:
  // All outlive this.
  ReplicatedSettings(Proposer& proposer, QueryClient& queries, WriteContexts& contexts)
      : proposer_(proposer), queries_(queries), contexts_(contexts) {}

  Task<Result<void>> set_cluster_options(ClusterOptions options, Instant deadline) override;
  Task<Result<void>> put_setting(std::string name, std::string value, Instant deadline) override;
  Task<Result<std::optional<std::string>>> get_setting(std::string name, Instant deadline) override;
  Task<Result<void>> change_setting(SettingChange change, Instant deadline) override;
  Task<Result<SettingPage>> list_settings(std::string prefix, std::string after,
                                          std::uint32_t max_entries, Instant deadline) override;

 private:
  Proposer& proposer_;
  QueryClient& queries_;
  WriteContexts& contexts_;
};

}  // namespace predastore::meta
