#!/usr/bin/env python3
"""Service account tokens of a real Kubernetes API server open role sessions."""

import json
from typing import Any

import harness
from containers import HAS_MICROMAMBA, conda_prefix, needs_micromamba
from iam_clients import outcome
from kube.control_plane import NAMESPACE, SERVER, ControlPlane
from one_server import DENIED, OneServerTest, policy, statement

RBAC = "rbac.authorization.k8s.io"


@needs_micromamba
class ServiceAccounts(OneServerTest):
    def token_of(self, cluster: ControlPlane, name: str) -> str:
        cluster.request("POST", "serviceaccounts", {"metadata": {"name": name}})
        request = {"spec": {"audiences": ["predastore"]}}
        response = cluster.request("POST", f"serviceaccounts/{name}/token", request)
        return json.loads(response)["status"]["token"]

    def test_a_role_trusts_one_service_account(self) -> None:
        cluster = ControlPlane(
            self,
            self.base,
            "--authorization-mode=RBAC",
            f"--service-account-jwks-uri={SERVER}/openid/v1/jwks",
        )
        # As in docs/guides/single_sign_on.md.
        binding = {
            "metadata": {"name": "oidc-discovery"},
            "roleRef": {"kind": "ClusterRole", "name": "system:service-account-issuer-discovery"},
            "subjects": [{"kind": "Group", "name": "system:unauthenticated"}],
        }
        cluster.request("POST", f"/apis/{RBAC}/v1/clusterrolebindings", binding)
        self.start(SSL_CERT_FILE=self.base / "api.pem")
        provider = self.iam.create_open_id_connect_provider(
            Url=SERVER, ClientIDList=["predastore"], ThumbprintList=[]
        )["OpenIDConnectProviderArn"]
        name = SERVER.removeprefix("https://")
        principal = {"Federated": provider}
        home = f"arn:aws:s3:::data/${{{name}:kubernetes.io.namespace}}/*"
        role = self.role("backup", principal, statement("Allow", "s3:PutObject", home))
        subject = {"StringEquals": {f"{name}:sub": f"system:serviceaccount:{NAMESPACE}:backup"}}
        trust = statement("Allow", "sts:*", None, Principal=principal, Condition=subject)
        self.iam.update_assume_role_policy(RoleName="backup", PolicyDocument=policy(trust))

        def assume(token: str) -> Any:
            return self.client("sts").assume_role_with_web_identity(
                RoleArn=role, RoleSessionName="pod", WebIdentityToken=token
            )["Credentials"]

        s3 = self.client("s3", assume(self.token_of(cluster, "backup")))
        self.assertEqual(outcome(s3.put_object, Bucket="data", Key=f"{NAMESPACE}/dump"), "ok")
        self.assertEqual(outcome(s3.put_object, Bucket="data", Key="other/dump"), DENIED)
        self.assertEqual(outcome(assume, token=self.token_of(cluster, "web")), DENIED)


if __name__ == "__main__":
    if HAS_MICROMAMBA:
        conda_prefix("kubernetes")
    harness.main()
