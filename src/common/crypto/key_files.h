#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "crypto/drive_key.h"
#include "crypto/key_bundle.h"
#include "env/open_path.h"

// Files with secrets, which are either plaintext or encrypted with a bundle key. Any thread.
namespace predastore::crypto {

// A process keeps the keys that it has combined: it must read its files after drives have failed.
BundleKeys& process_bundle_keys();

// The secrets that the operator has supplied. They open the drive keys that are loaded afterwards.
void add_recovery_key(const RecoveryKey& key);
std::vector<RecoveryKey> process_recovery_keys();
Secret process_drive_keys();  // of the files that were loaded, concatenated

// These block, and add the keys that they can open to those of the process.
DriveKeyFile load_drive_key(const std::string& directory);  // empty if it is missing or damaged
bool needs_recovery_secret(const std::string& directory);
// The file that belongs next to the configuration, except on a peer. Empty if it cannot be opened.
std::string drive_key_for_home(const std::string& saved_directory);

// The plaintext of a file in either form. Blocks. Fails like load_text() and decrypt_key_file().
Result<std::string> load_key_file(const std::string& path);
// Also adds the shares and the drive key to those of the process. Blocks. Empty if the file is
// missing or damaged.
KeyBundle load_bundle(const std::string& directory);

// These use only the keys that the process has; Unauthorized if it lacks the key. An empty id
// stands for plaintext.
std::string key_id_of_file(std::string_view stored);
Result<std::string> encrypt_key_file(std::string_view text, const std::string& key_id);
Result<std::string> decrypt_key_file(std::string_view stored);

// A file in the server's memory, from which commands of the same user get the bundle key. They then
// work without the cluster secret, and with any number of failed drives.
class KeyHandover {
 public:
  KeyHandover();
  void add(const Secret& key);
  std::string path() const;

 private:
  Descriptor file_;
};

}  // namespace predastore::crypto
