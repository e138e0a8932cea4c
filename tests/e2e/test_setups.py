#!/usr/bin/env python3
"""Follows the three setup pages from empty disks to alerts, and backs up one of the servers."""

import shutil

import harness
import manual
from setup_pages import Server, SetupTest

ONE_SERVER = "guides/one_server.md"
HOME_SERVER = "guides/home_server.md"
THREE_MACHINES = "guides/three_machines.md"
BACKUP = "guides/back_up_server.md"
AWS = 'aws --endpoint-url "$AWS_ENDPOINT_URL" s3'
UPLOAD = f"head -c 600K /dev/urandom > large; {AWS} cp large s3://backups/a/large"


class OneServer(SetupTest):
    def install(self, number: int) -> tuple[Server, manual.Reader]:
        server = Server(self, number)
        server.values["10.0.0.1"] = server.address
        server.prepare_disks(ONE_SERVER, "Prepare the disk", "sdb")
        output = server.follow(ONE_SERVER, "Install the server")
        self.assertRegex(output, r"code +no_redundancy")
        server.save_recovery_secret(ONE_SERVER, "Save the recovery secret")
        return server, self.store_first_object(ONE_SERVER, "Create a bucket and a key", server)

    def test_a_server_sends_alerts_and_its_backup_fills_a_new_one(self) -> None:
        old, client = self.install(1)
        self.set_up_alerts(ONE_SERVER, "Get alerts", old, old)
        client.run(UPLOAD)

        key, remote, copy, metadata, check = manual.steps(BACKUP, "Copy the server to a disk")
        old.values |= old.create_key(key)
        old.run(remote)
        old.run("mkdir -p /mnt/backup")
        old.run(copy, codes=(32,))  # The disk is not mounted.
        old.run("test ! -e /mnt/backup/buckets; mount -t tmpfs none /mnt/backup")
        old.run(copy)
        client.run(UPLOAD)  # The next backup must notice a change that keeps the size.
        old.run(check.commands, codes=(1,))
        for step in (copy, metadata, check):
            old.run(step)
        old.run("tar -cf disk.tar /mnt/backup; systemctl stop predastore")

        new, new_client = self.install(2)
        shutil.copy(old.directory / "disk.tar", new.directory)
        new.run("tar -xf disk.tar -C /")
        new.values |= new_client.values
        new.run(remote)
        new.follow(BACKUP, "Restore from the disk")
        new_client.run(f"{AWS} cp s3://backups/a/large .")
        self.assertEqual((new_client.directory / "large").read_bytes(),
                         (client.directory / "large").read_bytes())


class HomeServer(SetupTest):
    def test_restic_restores_a_folder_also_after_the_loss_of_the_ssd(self) -> None:
        server = Server(self)
        server.prepare_disks(HOME_SERVER, "Prepare the disks", "sdb", "sdc", "sdd")
        server.follow(HOME_SERVER, "Install the server")
        secret = server.save_recovery_secret(HOME_SERVER, "Save the recovery secret")
        bucket, key, check = manual.steps(HOME_SERVER, "Create a bucket and a key")
        server.run(bucket)
        laptop = self.new_client(server.create_key(key))
        server.wait(check)

        laptop.run("mkdir Documents; head -c 2M /dev/urandom > Documents/thesis")
        *settings, init, backup, restore = manual.steps(HOME_SERVER,
                                                        "Back up a computer with restic")
        for step in (*settings, init):
            laptop.run(step)
        laptop.env["BASH_ENV"] = str(laptop.directory / ".restic-env")  # As in the same shell.
        laptop.run(backup)
        laptop.run(restore)
        self.undo_a_deletion(server, laptop)
        self.set_up_alerts(HOME_SERVER, "Get alerts", server, server)

        server.run("systemctl stop predastore-heartbeat.timer predastore")
        server.run("find /etc/predastore /var/lib/predastore -mindepth 1 -delete")
        server.run(f"echo {secret} > secret")
        server.run(adopt_command("secret"))
        server.run("predastore recover; systemctl start predastore; predastore health --wait 120")
        server.machine.wait_for_status(state="healthy", drive_failures_left=1)
        laptop.run("rm -r restored .cache")
        laptop.run(restore)

    def undo_a_deletion(self, server: Server, laptop: manual.Reader) -> None:
        restore, unlock = manual.steps(HOME_SERVER, "When backups were deleted")
        laptop.run(f"aws --endpoint-url {server.endpoint()} s3 rm --recursive s3://backups")
        # Later releases of restic have their own exit codes for these two errors.
        self.assertIn("Is there a repository", laptop.run("restic check 2>&1", codes=(1, 10)))
        server.run(restore)
        self.assertIn("already locked", laptop.run("restic check 2>&1", codes=(1, 11)))
        laptop.run(unlock)


def adopt_command(secret_file: str) -> str:
    text = manual.section(HOME_SERVER, "When a disk fails")
    (command,) = [span for span in text.split("`") if span.startswith("predastore node adopt")]
    return command.replace("FILE", secret_file)


class ThreeMachines(SetupTest):
    def test_a_cluster_serves_https_and_survives_its_first_machine(self) -> None:
        machines = first, second, third = [Server(self, number) for number in (1, 2, 3)]
        for machine in machines:
            machine.prepare_disks(THREE_MACHINES, "Prepare the disks", "sdb")
            machine.follow(THREE_MACHINES, "Install the package")
        self.create_cluster(machines)
        first.save_recovery_secret(THREE_MACHINES, "Save the recovery secret")

        issue, install = manual.steps(THREE_MACHINES, "Add a second operator")
        first.run(issue)
        for name in ("second.pem", "second.key"):
            shutil.move(first.directory / name, second.directory)
        second.run(install)

        self.enable_https(machines)
        client = self.store_first_object(THREE_MACHINES, "Create a bucket and a key", first)
        self.set_up_alerts(THREE_MACHINES, "Get alerts", first, third)

        first.follow("guides/https.md", "Client addresses")
        switch, check = manual.steps("guides/hardware.md", "Shard data over TCP")
        first.run(switch)
        first.wait(check)

        client.run(UPLOAD)
        first.machine.power_off()
        client.env["AWS_ENDPOINT_URL"] = "https://10.0.0.2:9000"
        client.wait(f"{AWS} cp s3://backups/a/large - | cmp - large")
        second.wait("predastore bucket create without-first")
        self.assertIn("operator", third.run("predastore bucket create other", codes=(1,)))

    def create_cluster(self, machines: list[Server]) -> None:
        first, *others = machines
        init, tokens, *joins, check = manual.steps(THREE_MACHINES, "Create the cluster")
        commands = "".join(step.commands for step in (init, tokens, *joins))
        self.assertEqual(len(commands.splitlines()), 5, "the README promises five commands")
        first.run(init)
        first.run(tokens)
        self.reset_after_mistakes(first, others[0], tokens)
        for number, (machine, join) in enumerate(zip(others, joins, strict=True), 2):
            shutil.copy(first.directory / f"n{number}.token", machine.directory)
            machine.run(join)
        first.wait(check)
        owners = first.run("stat -c %U /etc/predastore/node.key /etc/predastore/ca.key")
        self.assertEqual(owners, "predastore\nroot\n")

    def reset_after_mistakes(self, first: Server, second: Server, tokens: manual.Step) -> None:
        """The second machine creates a cluster, and then joins with the token of the third."""
        remove, erase = manual.steps("guides/nodes.md", "Reset a machine")
        shutil.copy(first.directory / "n3.token", second.directory)
        join = "predastore node join --token n3.token --yes"
        second.run(f"predastore cluster init --host {second.address}")
        self.assertIn("already contains a node", second.run(join, codes=(1,)))
        second.run(erase)
        second.run(join)
        first.run(remove)
        second.run(erase)
        first.run(tokens)

    def enable_https(self, machines: list[Server]) -> None:
        first, *others = machines
        create, *activate, check = manual.steps(THREE_MACHINES, "Enable HTTPS")
        first.run(create)
        for machine in others:
            for name in ("s3.pem", "s3.key"):
                shutil.copy(first.directory / name, machine.directory)
        for machine in machines:
            machine.run(activate[0])  # The page lets its reader repeat this step.
            output = "".join(machine.run(step) for step in activate)
            self.assertIn(": localhost, 127.0.0.1, 10.0.0.1, 10.0.0.2, 10.0.0.3\n", output)
        first.run(check)


if __name__ == "__main__":
    harness.main()
