#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "iam/call.h"

namespace predastore::iam {

// One row of the action table.
struct Action {
  // How the action is authorized and run. IAM actions need "iam:NAME" on their resource.
  enum class Mode : std::uint8_t {
    list,         // reads; the resource is "*"
    read,         // reads call.target
    create,       // completes and saves call.entity
    edit,         // changes call.entity, which is saved afterwards
    write,        // changes call.target through the transaction
    read_self,    // as read and write, but the user defaults to the caller. For the root user,
    write_self,   // call.target is null
    sts,          // needs no permission
    session,      // issues credentials; the handler checks the trust policy
    web_session,  // the same, for an unsigned request with a web identity token
  };

  std::string_view name;
  Result<void> (*handler)(Call&);
  Mode mode;
  Entity::Kind kind;
  // Besides the one that names the entity; see Parameters::accept_only. These are shorthands:
  // TAGS for the tag list, PAGE for Marker and MaxItems.
  std::string_view parameters{};

  bool is_sts() const { return mode >= Mode::sts; }
  bool writes() const {
    return mode == Mode::create || mode == Mode::edit || mode == Mode::write ||
           mode == Mode::write_self;
  }
};

std::span<const Action> actions();
// The parameter that names the entity; empty if the action has none.
std::string_view target_parameter(const Action& action);

// Checks the parameters, finds the target and authorizes an IAM action.
Result<void> prepare_action(Call& call);
// prepare_action(), then the handler.
Result<void> run_action(Call& call);

}  // namespace predastore::iam
