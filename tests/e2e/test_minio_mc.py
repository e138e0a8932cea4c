#!/usr/bin/env python3
"""One init script runs with MinIO's mc against MinIO, and with the image's mc against Predastore.
The exit codes, the output and what clients can do afterwards must be equal."""

import hashlib
import json
import re
from urllib.parse import quote

import harness
import minio_server
from declared_server import DeclaredServerTest, fetch
from harness import BINARY, MIB
from s3_store import Store

SCRIPT = """
mc alias set s $URL $KEY wrong-secret
mc alias set down http://127.0.0.1:1 $KEY $SECRET --api S3v4
mc alias rm down
mc --no-color alias set s $URL/ $KEY $SECRET
mc ready s
mc mb s/files
mc mb s/files s/inbox
mc mb -p s/files
mc mb --with-lock --region=us-east-1 s/locked
mc mb s/mixed/folder
mc version enable s/inbox
mc cp seed/a.txt s/mixed/folder >/dev/null
mc cp seed/a.txt s/mixed/pub/ >/dev/null
mc cp --attr 'Cache-Control=no-cache;Team=a' seed/a.txt s/files/renamed >/dev/null
mc cp -q large s/files >/dev/null
mc cp -r seed s/files/one >/dev/null
mc cp --recursive seed/ s/files/two/ >/dev/null
mc cp s/files/renamed s/inbox/ >/dev/null
mc cp seed s/files
mc cp absent s/files
mc cp seed/a.txt large s/files/new
mc cp -r s/files/two $HOME/out >/dev/null && diff -r seed $HOME/out/two
mc cp s/files/large $HOME >/dev/null && cmp large $HOME/large
mc ls s
mc ls s/files/two
mc ls -r s/mixed
mc ls s/absent
MC_HOST_e=http://$KEY:$SECRET@${URL#http://} mc ls e/inbox
mc anonymous set public s/files
mc anonymous set download s/files/
mc anonymous set upload s/inbox
mc anonymous set public s/mixed/folder
mc anonymous set download s/mixed/pub
mc anonymous set none s/mixed/folder >/dev/null
mc admin user info s app
mc admin user add s app app-secret
mc admin user add s off app-secret
mc admin policy create s reader policy.json
mc admin policy ls s | grep reader
mc admin policy info s reader | grep -c GetObject
mc admin policy attach s readwrite --user app
mc admin policy attach s readwrite --user app
mc admin policy attach s readwrite reader --user=off >/dev/null
mc admin policy detach s reader --user=off
mc admin policy rm s reader
mc admin user disable s off
mc admin user info s app
mc admin user list s | sort
mc admin user svcacct add s app --access-key key --secret-key app-secret --policy policy.json >&2
mc admin user svcacct info s key | grep ParentUser
mc event add s/locked arn:minio:sqs::HOOK:webhook --event put,delete --suffix .jpg
mc event add s/locked arn:minio:sqs::HOOK:webhook --event put,delete --suffix .jpg
mc event add -p s/locked arn:minio:sqs::HOOK:webhook --event put,delete --suffix .jpg
mc event add s/locked arn:minio:sqs::HOOK:webhook --prefix logs/ --suffix .txt
mc event ls s/locked | sort
mc event rm s/locked arn:minio:sqs::HOOK:webhook --event put,delete --suffix .jpg
mc mb s/work
mc mirror --exclude '*.png' seed s/work/site >/dev/null
echo changed | mc pipe s/work/site/a.txt >/dev/null
echo extra | mc pipe s/work/site/extra.txt >/dev/null
mc mirror seed s/work/site >/dev/null; mc cat s/work/site/a.txt
mc mirror --remove absent s/work/site >/dev/null; mc head -n 1 s/work/site/extra.txt
mc mirror --overwrite --remove seed s/work/site >/dev/null
mc mirror s/work/site $HOME/site >/dev/null && diff -r seed $HOME/site
mc mv s/work/site/a.txt s/work/moved.txt >/dev/null
mc find s/work --name '*.txt'
mc du s/work
mc tree s/work
mc stat s/work | grep -e Name -e Type
mc stat s/work/moved.txt | grep -e Name -e Size -e ETag
mc stat s/work/moved | grep Name
mc stat s/absent
mc ls --json s/work | grep -o '"key":"[^"]*"'
mc rm s/work/absent
mc rm -r s/work/site
mc rm -r --force --older-than 1d s/work
mc rm -r --force s/work/site/sub/
mc mb --with-versioning s/gone && mc cp -r seed s/gone >/dev/null
mc rm -r --force s/gone >/dev/null; mc ls -r --versions s/gone | wc -l
mc rb s/gone
mc rb --force s/gone s/absent
mc version info s/work
mc version suspend s/work
mc anonymous get s/files
mc anonymous get s/work
mc anonymous list s/inbox
mc ilm rule ls s/work
mc ilm rule add --expire-days 7 --prefix tmp/ --tags 'a=b&c=d' s/work >/dev/null
mc ilm add --expiry-days 9 s/work/old >/dev/null
mc ilm rule add --noncurrent-expire-days 3 --expire-delete-marker s/work >/dev/null
mc ilm export s/work | mc ilm import s/inbox
mc ilm rule rm --all --force s/work >/dev/null
mc tag set s/work 'team=a&kind=b' >/dev/null; mc tag list s/work | grep team
mc retention set --default governance 30d s/locked
mc retention set --default governance 30d s/inbox
mc retention info --default s/locked
mc encrypt set sse-s3 s/locked
mc encrypt info s/locked
mc quota set s/work --size 1GiB
mc quota info s/work
printf 'piped\\napp-secret\\n' | mc admin user add s
mc admin group add s team piped
mc admin policy attach s readonly --group team
mc admin group info s team
mc admin group ls s
mc admin policy entities s --group team | grep -c readonly
mc admin accesskey create s app --access-key second --secret-key app-secret >/dev/null
mc admin accesskey ls s app | grep -o second
mc admin user svcacct disable s second >/dev/null
mc admin info s | grep -o '1 drive online'
mc admin config set s api cors_allow_origin=http://app.test
curl -sI -H 'Origin: http://other.test' $URL/files/renamed | grep -ci allow-origin
cd $HOME && mc mb -p volume && mc cp ../seed/a.txt volume/ >/dev/null && mc ls volume
"""
READ = {"Effect": "Allow", "Action": ["s3:GetObject"], "Resource": ["arn:aws:s3:::files/*"]}


def observe(store):
    seen = {}
    for bucket in store.buckets():
        for name in ("versioning", "notification", "lifecycle"):
            document = store.request("GET", bucket, query={name: ""}).xml()
            tags = ("Status", "Event", "Value", "Prefix", "Days", "NoncurrentDays")
            texts = (each.text for each in document.iter() if each.tag in tags)
            seen[bucket, name] = sorted(filter(None, texts))
        address = store.endpoint.removeprefix("http://")
        seen[bucket] = fetch(address, f"/{bucket}")[0]
        for key in (each.key for each in store.versions(bucket) if each.size):
            got = store.call("GET", bucket, key)
            seen[bucket, key] = (
                hashlib.md5(got.body).hexdigest(),
                *map(got.headers.get, ("content-type", "cache-control", "x-amz-meta-team")),
                fetch(address, f"/{bucket}/{quote(key)}")[0],
            )
    for key in ("app", "off", "key", "piped", "second"):
        user = store.replace(access_key=key, secret_key="app-secret")
        seen[key] = [user.request(method, "files", "renamed").status for method in ("GET", "PUT")]
    return seen


@minio_server.needs_minio
class InitScript(DeclaredServerTest):
    def run_script(self, program, store, name):
        home = self.base / name
        home.mkdir()
        (home / "mc").symlink_to(program)
        variables = {"HOME": home, "PATH": f"{home}:/usr/bin:/bin", "URL": store.endpoint}
        variables |= {"KEY": store.access_key, "SECRET": store.secret_key}
        uploads = [
            f"curl -sf -T seed/a.txt $URL/{path}/anonymous -H 'Content-Type: a/b'"
            for path in ("files", "inbox", "mixed/folder")
        ]
        results = {}
        for number, line in enumerate(SCRIPT.strip().splitlines() + uploads):
            done = self.execute(["sh", "-c", line], variables)
            results[number, line] = done.returncode or re.sub(r"\[.* UTC]", "", done.stdout).split()
            if done.returncode:
                harness.log(f"{name}: {line}: {done.stderr}")
        return results | observe(store)

    def test_it_has_the_same_effect_as_with_minio(self):
        (self.base / "seed/sub").mkdir(parents=True)
        for name in ("a.txt", "sub/b c+.json", "sub/index.html", "sub/logo.png"):
            (self.base / "seed" / name).write_text(name)
        (self.base / "large").write_bytes(b"0123456789abcdefg" * MIB)
        policy = {"Version": "2012-10-17", "Statement": [READ]}
        (self.base / "policy.json").write_text(json.dumps(policy))
        address = f"127.0.0.1:{harness.free_s3_port(1)}"
        ours = Store(f"http://{address}", "root-user", "root-secret")
        hook = {
            "MINIO_NOTIFY_WEBHOOK_ENABLE_HOOK": "on",
            "MINIO_NOTIFY_WEBHOOK_ENDPOINT_HOOK": f"{ours.endpoint}/never-called",
        }
        root = {"MINIO_ROOT_USER": ours.access_key, "MINIO_ROOT_PASSWORD": ours.secret_key}
        self.spawn([BINARY, "server", "volume", "--address", address], hook | root)
        self.wait_for("healthy", lambda: fetch(address, "/-/health")[0] == 200)
        minio = minio_server.MinioServer(variables=hook)
        self.addCleanup(minio.close)
        expected = self.run_script(minio_server.install() / "mc", minio.store, "theirs")
        self.assertEqual(expected["key"], [200, 403])
        found = self.run_script(BINARY.resolve(), ours, "ours")
        pairs = {key: (expected.get(key), found.get(key)) for key in expected | found}
        self.assertFalse({key: pair for key, pair in pairs.items() if pair[0] != pair[1]})

        ours.create_bucket("minio")  # must not receive admin requests
        done = self.execute(["ours/mc", "-C", "ours/.mc", "admin", "user", "ls", "s"], {})
        self.assertIn("app", done.stdout)
        ours.put("minio", "../escaped", b"")
        done = self.execute(["ours/mc", "-C", "ours/.mc", "cp", "-r", "s/minio/", "seed"], {})
        self.assertIn("leads out of the directory", done.stderr)
        self.assertFalse((self.base / "escaped").exists())


if __name__ == "__main__":
    minio_server.main()
