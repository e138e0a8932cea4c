#include "journal/storage/fragment_client.h"

#include <algorithm>
#include <utility>

namespace predastore::journal {

Task<Result<Response>> FragmentClient::call(NodeId node, rpc::MessageType type, Request request,
                                            Instant deadline) {
  if (node == self_) {
    if (is_cancelled_) co_return make_error(ErrorCode::Unavailable, "the node is stopping");
    const auto pending = std::make_shared<LocalCall>();
    local_calls_.spawn(execute_locally(type, std::move(request), deadline, pending));
    while (!*pending && !is_cancelled_ && env_.clock.now() < deadline)
      (void)co_await local_call_ended_.wait_until(deadline);
    if (!*pending) co_return make_error(ErrorCode::TimedOut, "the drive does not respond");
    co_return std::move(**pending);
  }
  request.retained_after = retained_after_;
  const net::Lane lane =
      type == rpc::MessageType::store_fragment ? net::Lane::bulk : net::Lane::data;
  BufferChain body = encode_message(request);
  PREDA_CO_TRY(const Buffer response,
               co_await remote_->call(node, type, std::move(body), deadline, lane));
  co_return decode_message<Response>(response);
}

Task<void> FragmentClient::execute_locally(rpc::MessageType type, Request request, Instant deadline,
                                           std::shared_ptr<LocalCall> pending) {
  auto result = co_await local_.execute(type, std::move(request), deadline);
  pending->emplace(std::move(result));
  local_call_ended_.notify_all();
}

void FragmentClient::cancel() {
  is_cancelled_ = true;
  local_call_ended_.notify_all();
}

Task<void> FragmentClient::close() { (void)co_await local_calls_.join(); }

Task<std::map<NodeId, Result<Response>>> FragmentClient::survey(std::vector<NodeId> nodes,
                                                                Instant deadline) {
  return survey(std::move(nodes), deadline, Request{});
}

Task<std::map<NodeId, Result<Response>>> FragmentClient::survey(std::vector<NodeId> nodes,
                                                                Instant deadline, Request request) {
  std::map<NodeId, Result<Response>> responses;
  TaskGroup calls{env_.executor, env_.clock};
  for (const NodeId node : nodes) calls.spawn(survey_node(node, request, deadline, &responses));
  (void)co_await calls.join();
  co_return responses;
}

Task<void> FragmentClient::survey_node(NodeId node, Request request, Instant deadline,
                                       std::map<NodeId, Result<Response>>* responses) {
  auto response = co_await call(node, rpc::MessageType::survey_drives, request, deadline);
  responses->emplace(node, std::move(response));
}

Task<Listing> FragmentClient::list(std::vector<DriveAddress> drives, Duration page_timeout) {
  Listing listing;
  TaskGroup calls{env_.executor, env_.clock};
  for (const DriveAddress& drive : drives) calls.spawn(list_drive(drive, page_timeout, &listing));
  (void)co_await calls.join();
  co_return listing;
}

Task<void> FragmentClient::list_drive(DriveAddress drive, Duration page_timeout, Listing* listing) {
  const Result<void> listed = co_await list_pages(drive, page_timeout, &listing->catalog);
  if (!listed) listing->failures.emplace(drive, listed.error());
}

Task<Result<void>> FragmentClient::list_pages(DriveAddress drive, Duration page_timeout,
                                              Catalog* catalog) {
  Request request{.drive = drive.drive};
  for (;;) {
    PREDA_CO_TRY(const Response page, co_await call(drive.node, rpc::MessageType::list_fragments,
                                                    request, env_.clock.now() + page_timeout));
    for (const std::string& name : page.names) {
      PREDA_CO_TRY(const FragmentName fragment, parse_file_name(name));
      catalog->add(fragment, drive);
      if (std::ranges::binary_search(page.damaged, name))
        catalog->mark_fragment_damaged(fragment.piece);
    }
    if (page.names.size() < kNamesPerMessageMax) co_return Result<void>{};
    request.name = page.names.back();
  }
}

Task<void> FragmentClient::remove(std::vector<Piece> pieces, Instant deadline) {
  std::map<DriveAddress, std::vector<std::string>> files;
  for (const Piece& piece : pieces) {
    for (const auto& [role, drive] : piece.fragments)
      files[drive].push_back(file_name_of({piece.name, role}));
  }
  TaskGroup calls{env_.executor, env_.clock};
  for (auto& [drive, names] : files) calls.spawn(remove_from(drive, std::move(names), deadline));
  (void)co_await calls.join();
}

Task<Result<void>> FragmentClient::remove_from(DriveAddress drive, std::vector<std::string> names,
                                               Instant deadline) {
  constexpr std::size_t kBatch = 256;  // a node that stops waits for the batch in flight
  while (!names.empty()) {
    const auto batch = names.end() - static_cast<std::ptrdiff_t>(std::min(kBatch, names.size()));
    Request request{.drive = drive.drive};
    request.names.assign(batch, names.end());
    names.erase(batch, names.end());
    PREDA_CO_CHECK(co_await call(drive.node, rpc::MessageType::remove_fragments, std::move(request),
                                 deadline));
  }
  co_return Result<void>{};
}

}  // namespace predastore::journal
