# Generated from the route table and admin/api.
# To update, run test_node with PREDASTORE_UPDATE_OPENAPI=1.
openapi: 3.1.0
info:
  title: Predastore admin API
  version: "1"
  description: |
    Every node serves this API on its admin port (7800 by default), over mutual TLS 1.2 or 1.3
    with certificates from the cluster's CA. Any node responds for the whole cluster: it polls
    the other nodes, and counts a node as down after 1.5 s.

    `x-audience` specifies whose certificates may use a route: `everyone` in the cluster, `nodes`,
    `its-node` (the node whose id is in the path), `serving-node`, or `operators`. Operators may
    use all routes, and so may nodes while `admin` in /v1/cluster is `nodes`.
    `x-action` is the route's IAM action, and `x-feature-level` the level that it requires.
    `x-sessions` and the session schemas apply to the console: see docs/internals/console.md.
paths:
  /health:
    get:
      operationId: getHealth
      summary: "Check whether this node can serve S3"
      description: "Returns 503, with the same schema, if it reaches no leader, its clock is wrong, or it waits for an upgrade."
      x-audience: everyone
      x-action: predastore:GetHealth
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/Health" } } }
        default: { $ref: "#/components/responses/Error" }
  /metrics:
    get:
      operationId: getMetrics
      summary: "Export the metrics of this node and the cluster for Prometheus"
      x-audience: everyone
      x-action: predastore:GetMetrics
      responses:
        "200":
          description: Success
          content: { text/plain: {} }
        default: { $ref: "#/components/responses/Error" }
  /v1/accounts:
    get:
      operationId: listAccounts
      summary: "List the accounts"
      description: "The first account is named `root`."
      x-audience: operators
      x-action: predastore:ListAccounts
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/AccountList" } } }
        default: { $ref: "#/components/responses/Error" }
    post:
      operationId: createAccount
      summary: "Create an account and a key for its root user"
      x-audience: operators
      x-action: predastore:CreateAccount
      x-sessions: root
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/CreateAccount" } } }
      responses:
        "201":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/AccountWithKey" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/accounts/{account}:
    post:
      operationId: setAccount
      summary: "Disable or enable an account, or change its quota"
      x-audience: operators
      x-action: predastore:SetAccount
      x-sessions: root
      parameters:
        - { name: account, in: path, required: true, schema: { type: string } }
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/AccountSettings" } } }
      responses:
        "204":
          description: Success
        default: { $ref: "#/components/responses/Error" }
    delete:
      operationId: removeAccount
      summary: "Remove an empty account and its root keys"
      x-audience: operators
      x-action: predastore:RemoveAccount
      x-sessions: root
      parameters:
        - { name: account, in: path, required: true, schema: { type: string } }
      responses:
        "204":
          description: Success
        default: { $ref: "#/components/responses/Error" }
  /v1/accounts/{account}/apply:
    post:
      operationId: apply
      summary: "Create or update buckets and identities"
      description: "An invalid manifest changes nothing."
      x-audience: operators
      x-action: predastore:Apply
      x-sessions: root
      parameters:
        - { name: account, in: path, required: true, schema: { type: string } }
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/Manifest" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/AppliedChanges" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/accounts/{account}/explain:
    post:
      operationId: explain
      summary: "Decide an S3 action without running it, and name the deciding statement"
      x-audience: operators
      x-action: predastore:Explain
      parameters:
        - { name: account, in: path, required: true, schema: { type: string } }
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/Explain" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/Explanation" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/accounts/{account}/grantees/{bucket}:
    get:
      operationId: listGrantees
      summary: "List the account's identities that can use one of its buckets"
      description: "Conditions are evaluated for the caller's connection."
      x-audience: operators
      x-action: predastore:ListGrantees
      x-sessions: own-account
      parameters:
        - { name: account, in: path, required: true, schema: { type: string } }
        - { name: bucket, in: path, required: true, schema: { type: string } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/Grantees" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/accounts/{account}/groups:
    get:
      operationId: listGroups
      summary: "List the groups"
      x-audience: operators
      x-action: predastore:ListGroups
      x-sessions: own-account
      parameters:
        - { name: account, in: path, required: true, schema: { type: string } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/EntityList" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/accounts/{account}/groups/{name}:
    get:
      operationId: getGroup
      summary: "Show a group"
      x-audience: operators
      x-action: predastore:GetGroup
      x-sessions: own-account
      parameters:
        - { name: account, in: path, required: true, schema: { type: string } }
        - { name: name, in: path, required: true, schema: { type: string } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/EntityDetails" } } }
        default: { $ref: "#/components/responses/Error" }
    put:
      operationId: createGroup
      summary: "Create a group"
      x-audience: operators
      x-action: predastore:CreateGroup
      x-sessions: root
      parameters:
        - { name: account, in: path, required: true, schema: { type: string } }
        - { name: name, in: path, required: true, schema: { type: string } }
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/GroupSettings" } } }
      responses:
        "204":
          description: Success
        default: { $ref: "#/components/responses/Error" }
    post:
      operationId: setGroup
      summary: "Change a group"
      x-audience: operators
      x-action: predastore:SetGroup
      x-sessions: root
      parameters:
        - { name: account, in: path, required: true, schema: { type: string } }
        - { name: name, in: path, required: true, schema: { type: string } }
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/GroupSettings" } } }
      responses:
        "204":
          description: Success
        default: { $ref: "#/components/responses/Error" }
    delete:
      operationId: removeGroup
      summary: "Remove a group that has no members"
      x-audience: operators
      x-action: predastore:RemoveGroup
      x-sessions: root
      parameters:
        - { name: account, in: path, required: true, schema: { type: string } }
        - { name: name, in: path, required: true, schema: { type: string } }
      responses:
        "204":
          description: Success
        default: { $ref: "#/components/responses/Error" }
  /v1/accounts/{account}/groups/{name}/{verb}:
    post:
      operationId: changeGroupMembers
      summary: "Add or remove members"
      x-audience: operators
      x-action: predastore:ChangeGroupMembers
      x-sessions: root
      parameters:
        - { name: account, in: path, required: true, schema: { type: string } }
        - { name: name, in: path, required: true, schema: { type: string } }
        - { name: verb, in: path, required: true, schema: { type: string, enum: [add, remove] } }
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/GroupMembers" } } }
      responses:
        "204":
          description: Success
        default: { $ref: "#/components/responses/Error" }
  /v1/accounts/{account}/policies:
    get:
      operationId: listPolicies
      summary: "List the managed policies"
      x-audience: operators
      x-action: predastore:ListPolicies
      x-sessions: own-account
      parameters:
        - { name: account, in: path, required: true, schema: { type: string } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/EntityList" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/accounts/{account}/policies/{name}:
    get:
      operationId: getPolicy
      summary: "Show a managed policy"
      x-audience: operators
      x-action: predastore:GetPolicy
      x-sessions: own-account
      parameters:
        - { name: account, in: path, required: true, schema: { type: string } }
        - { name: name, in: path, required: true, schema: { type: string } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/EntityDetails" } } }
        default: { $ref: "#/components/responses/Error" }
    put:
      operationId: setPolicy
      summary: "Create a managed policy, or add a new default version"
      x-audience: operators
      x-action: predastore:SetPolicy
      x-sessions: root
      parameters:
        - { name: account, in: path, required: true, schema: { type: string } }
        - { name: name, in: path, required: true, schema: { type: string } }
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/PolicySettings" } } }
      responses:
        "204":
          description: Success
        default: { $ref: "#/components/responses/Error" }
    delete:
      operationId: removePolicy
      summary: "Remove an unused managed policy"
      x-audience: operators
      x-action: predastore:RemovePolicy
      x-sessions: root
      parameters:
        - { name: account, in: path, required: true, schema: { type: string } }
        - { name: name, in: path, required: true, schema: { type: string } }
      responses:
        "204":
          description: Success
        default: { $ref: "#/components/responses/Error" }
  /v1/accounts/{account}/policies/{name}/{verb}:
    post:
      operationId: changePolicyHolders
      summary: "Attach or detach a managed policy"
      x-audience: operators
      x-action: predastore:ChangePolicyHolders
      x-sessions: root
      parameters:
        - { name: account, in: path, required: true, schema: { type: string } }
        - { name: name, in: path, required: true, schema: { type: string } }
        - { name: verb, in: path, required: true, schema: { type: string, enum: [attach, detach] } }
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/PolicyHolders" } } }
      responses:
        "204":
          description: Success
        default: { $ref: "#/components/responses/Error" }
  /v1/accounts/{account}/roles:
    get:
      operationId: listRoles
      summary: "List the roles"
      x-audience: operators
      x-action: predastore:ListRoles
      x-sessions: own-account
      parameters:
        - { name: account, in: path, required: true, schema: { type: string } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/EntityList" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/accounts/{account}/roles/{name}:
    get:
      operationId: getRole
      summary: "Show a role"
      x-audience: operators
      x-action: predastore:GetRole
      x-sessions: own-account
      parameters:
        - { name: account, in: path, required: true, schema: { type: string } }
        - { name: name, in: path, required: true, schema: { type: string } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/EntityDetails" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/accounts/{account}/roles/{name}/revoke:
    post:
      operationId: revokeSessions
      summary: "Deny all requests of a role's current sessions"
      x-audience: operators
      x-action: predastore:RevokeSessions
      x-sessions: root
      parameters:
        - { name: account, in: path, required: true, schema: { type: string } }
        - { name: name, in: path, required: true, schema: { type: string } }
      responses:
        "204":
          description: Success
        default: { $ref: "#/components/responses/Error" }
  /v1/accounts/{account}/users:
    get:
      operationId: listUsers
      summary: "List the users"
      x-audience: operators
      x-action: predastore:ListUsers
      x-sessions: own-account
      parameters:
        - { name: account, in: path, required: true, schema: { type: string } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/EntityList" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/accounts/{account}/users/{name}:
    get:
      operationId: getUser
      summary: "Show a user"
      x-audience: operators
      x-action: predastore:GetUser
      x-sessions: own-account
      parameters:
        - { name: account, in: path, required: true, schema: { type: string } }
        - { name: name, in: path, required: true, schema: { type: string } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/EntityDetails" } } }
        default: { $ref: "#/components/responses/Error" }
    put:
      operationId: createUser
      summary: "Create a user"
      x-audience: operators
      x-action: predastore:CreateUser
      x-sessions: root
      parameters:
        - { name: account, in: path, required: true, schema: { type: string } }
        - { name: name, in: path, required: true, schema: { type: string } }
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/UserSettings" } } }
      responses:
        "204":
          description: Success
        default: { $ref: "#/components/responses/Error" }
    post:
      operationId: setUser
      summary: "Change a user"
      x-audience: operators
      x-action: predastore:SetUser
      x-sessions: root
      parameters:
        - { name: account, in: path, required: true, schema: { type: string } }
        - { name: name, in: path, required: true, schema: { type: string } }
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/UserSettings" } } }
      responses:
        "204":
          description: Success
        default: { $ref: "#/components/responses/Error" }
    delete:
      operationId: removeUser
      summary: "Remove a user and its access keys"
      x-audience: operators
      x-action: predastore:RemoveUser
      x-sessions: root
      parameters:
        - { name: account, in: path, required: true, schema: { type: string } }
        - { name: name, in: path, required: true, schema: { type: string } }
      responses:
        "204":
          description: Success
        default: { $ref: "#/components/responses/Error" }
  /v1/accounts/{account}/users/{name}/keys:
    get:
      operationId: listUserKeys
      summary: "List a user's access keys"
      x-audience: operators
      x-action: predastore:ListUserKeys
      x-sessions: own-account
      parameters:
        - { name: account, in: path, required: true, schema: { type: string } }
        - { name: name, in: path, required: true, schema: { type: string } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/KeyList" } } }
        default: { $ref: "#/components/responses/Error" }
    post:
      operationId: createUserKey
      summary: "Create an access key for a user"
      x-audience: operators
      x-action: predastore:CreateUserKey
      x-sessions: root
      parameters:
        - { name: account, in: path, required: true, schema: { type: string } }
        - { name: name, in: path, required: true, schema: { type: string } }
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/CreateUserKey" } } }
      responses:
        "201":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/KeyWithSecret" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/accounts/{account}/users/{name}/keys/{id}:
    delete:
      operationId: removeUserKey
      summary: "Remove a user's access key"
      x-audience: operators
      x-action: predastore:RemoveUserKey
      x-sessions: root
      parameters:
        - { name: account, in: path, required: true, schema: { type: string } }
        - { name: name, in: path, required: true, schema: { type: string } }
        - { name: id, in: path, required: true, schema: { type: string } }
      responses:
        "204":
          description: Success
        default: { $ref: "#/components/responses/Error" }
  /v1/accounts/{account}/users/{name}/keys/{id}/{verb}:
    post:
      operationId: changeUserKey
      summary: "Enable or disable a user's access key"
      x-audience: operators
      x-action: predastore:ChangeUserKey
      x-sessions: root
      parameters:
        - { name: account, in: path, required: true, schema: { type: string } }
        - { name: name, in: path, required: true, schema: { type: string } }
        - { name: id, in: path, required: true, schema: { type: string } }
        - { name: verb, in: path, required: true, schema: { type: string, enum: [enable, disable] } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/Key" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/activity:
    get:
      operationId: getActivity
      summary: "Show the throughput, latency and errors of the last 10 minutes"
      x-audience: operators
      x-action: predastore:GetActivity
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/Activity" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/apply-file/compare:
    post:
      operationId: compareApplyFile
      summary: "List the declared resources that differ from the apply file of the responding node"
      x-audience: operators
      x-action: predastore:CompareApplyFile
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/CompareApplyFile" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/FileDifferences" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/apply-file/preview:
    post:
      operationId: previewApplyFile
      summary: "Report what the responding node would do if this manifest replaced its apply file"
      x-audience: operators
      x-action: predastore:PreviewApplyFile
      x-sessions: never
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/Manifest" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/AppliedChanges" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/browse:
    get:
      operationId: browse
      summary: "List the buckets and prefixes that the caller can open"
      description: "A certificate counts as the root user of the first account."
      x-audience: operators
      x-action: predastore:Browse
      x-sessions: handler
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/BrowsableBuckets" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/buckets:
    get:
      operationId: listBuckets
      summary: "List the storage options and usage of all buckets"
      x-audience: operators
      x-action: predastore:ListBuckets
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/BucketList" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/buckets/{bucket}/import:
    get:
      operationId: getImport
      summary: "Show the import of a bucket"
      x-audience: nodes
      x-action: predastore:GetImport
      parameters:
        - { name: bucket, in: path, required: true, schema: { type: string } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/BucketImport" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/buckets/{bucket}/import/accept-deletes:
    post:
      operationId: finishImport2
      summary: "Remove the versions that the source has deleted so far"
      description: "The request has ended when `removal_pending` is false."
      x-audience: operators
      x-action: predastore:FinishImport
      x-sessions: never
      parameters:
        - { name: bucket, in: path, required: true, schema: { type: string } }
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/AcceptImportDeletes" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/BucketImport" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/buckets/{bucket}/import/cancel:
    post:
      operationId: cancelImport
      summary: "Cancel an import"
      description: "The bucket keeps its objects and accepts writes."
      x-audience: operators
      x-action: predastore:CancelImport
      x-sessions: never
      parameters:
        - { name: bucket, in: path, required: true, schema: { type: string } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/BucketImport" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/buckets/{bucket}/import/deletes:
    post:
      operationId: getImport3
      summary: "List one page of the imported versions that the source has deleted"
      x-audience: operators
      x-action: predastore:GetImport
      x-sessions: never
      parameters:
        - { name: bucket, in: path, required: true, schema: { type: string } }
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/ImportDeletesCursor" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/ImportDeletesPage" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/buckets/{bucket}/import/differences/{page}:
    get:
      operationId: getImport2
      summary: "List the differences of the last comparison"
      description: "Pages are numbered from 0."
      x-audience: nodes
      x-action: predastore:GetImport
      parameters:
        - { name: bucket, in: path, required: true, schema: { type: string } }
        - { name: page, in: path, required: true, schema: { type: string } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/ImportDifferences" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/buckets/{bucket}/import/finish:
    post:
      operationId: finishImport
      summary: "Request the last pass and the comparison of an import"
      description: "The request has ended when `finish_id` reaches the returned `pending_finish_id`."
      x-audience: operators
      x-action: predastore:FinishImport
      x-sessions: never
      parameters:
        - { name: bucket, in: path, required: true, schema: { type: string } }
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/FinishImport" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/BucketImport" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/buckets/{bucket}/import/source-buckets:
    get:
      operationId: finishImport3
      summary: "List the buckets at the source of a running import"
      x-audience: operators
      x-action: predastore:FinishImport
      x-sessions: never
      parameters:
        - { name: bucket, in: path, required: true, schema: { type: string } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/SourceBucketList" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/buckets/{name}:
    get:
      operationId: getBucket
      summary: "Show the storage options and usage of a bucket"
      x-audience: operators
      x-action: predastore:GetBucket
      parameters:
        - { name: name, in: path, required: true, schema: { type: string } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/Bucket" } } }
        default: { $ref: "#/components/responses/Error" }
    post:
      operationId: setBucket
      summary: "Change a bucket's storage options, protection or public access"
      description: "All nodes apply the change within a second."
      x-audience: operators
      x-action: predastore:SetBucket
      parameters:
        - { name: name, in: path, required: true, schema: { type: string } }
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/SetBucket" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/Bucket" } } }
        default: { $ref: "#/components/responses/Error" }
    delete:
      operationId: removeBucket
      summary: "Remove an empty bucket, and abort its incomplete uploads"
      x-audience: operators
      x-action: predastore:RemoveBucket
      x-sessions: never
      parameters:
        - { name: name, in: path, required: true, schema: { type: string } }
      responses:
        "204":
          description: Success
        default: { $ref: "#/components/responses/Error" }
  /v1/buckets/{name}/empty:
    post:
      operationId: emptyBucket
      summary: "Start a job that deletes a bucket's versions and incomplete uploads, except locked versions and later writes"
      description: "Without a trash, this is permanent. A session also needs the S3 permissions to list and delete all of them."
      x-audience: operators
      x-action: predastore:EmptyBucket
      x-feature-level: 24
      parameters:
        - { name: name, in: path, required: true, schema: { type: string } }
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/EmptyBucket" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/Job" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/buckets/{name}/lifecycle/{verb}:
    post:
      operationId: changeBucketLifecycle
      summary: "Pause or resume the lifecycle rules of one bucket"
      x-audience: operators
      x-action: predastore:ChangeBucketLifecycle
      x-feature-level: 24
      parameters:
        - { name: name, in: path, required: true, schema: { type: string } }
        - { name: verb, in: path, required: true, schema: { type: string, enum: [pause, resume] } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/Lifecycle" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/buckets/{name}/placement:
    post:
      operationId: getObjectPlacement
      summary: "Show the node, drive and state of an object's shards"
      description: "The nodes look them up in their indexes, and read no data."
      x-audience: operators
      x-action: predastore:GetObjectPlacement
      parameters:
        - { name: name, in: path, required: true, schema: { type: string } }
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/PlacementQuery" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/Placement" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/buckets/{name}/restore:
    post:
      operationId: restoreBucket
      summary: "Start a job that restores a bucket, also a deleted one, to an earlier time"
      description: "The trash also needs predastore:RecoverFromTrash. Pauses the bucket's lifecycle rules if they would delete restored or hidden versions."
      x-audience: operators
      x-action: predastore:RestoreBucket
      parameters:
        - { name: name, in: path, required: true, schema: { type: string } }
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/RestoreBucket" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/RestoreJob" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/buckets/{name}/restore-copy:
    post:
      operationId: restoreBucket2
      summary: "Copy a page of the versions that a restore selects to another bucket"
      description: "Also needs predastore:RecoverFromTrash on both buckets."
      x-audience: operators
      x-action: predastore:RestoreBucket
      x-feature-level: 24
      parameters:
        - { name: name, in: path, required: true, schema: { type: string } }
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/CopyRestored" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/RestoredObjects" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/buckets/{name}/restore-plan:
    post:
      operationId: planRestore
      summary: "List one page of the changes that a restore would make"
      description: "The trash also needs predastore:ViewTrash."
      x-audience: operators
      x-action: predastore:PlanRestore
      parameters:
        - { name: name, in: path, required: true, schema: { type: string } }
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/PlanRestore" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/RestorePlan" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/buckets/{name}/rule-preview:
    post:
      operationId: previewRule
      summary: "Count the objects that a lifecycle rule matches, and those that are due now"
      description: "After 3 s, it returns an estimate."
      x-audience: operators
      x-action: predastore:PreviewRule
      x-sessions: handler
      parameters:
        - { name: name, in: path, required: true, schema: { type: string } }
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/PreviewRule" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/RulePreview" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/buckets/{name}/rules/{verb}:
    post:
      operationId: changeBucketRule
      summary: "Create, change or remove one lifecycle or replication rule"
      description: "Tests the destination of a replication rule first."
      x-audience: operators
      x-action: predastore:ChangeBucketRule
      x-sessions: never
      parameters:
        - { name: name, in: path, required: true, schema: { type: string } }
        - { name: verb, in: path, required: true, schema: { type: string, enum: [create, set, remove] } }
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/ChangeBucketRule" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/ChangedBucketRules" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/buckets/{name}/trash:
    post:
      operationId: viewTrash2
      summary: "List one page of the versions in a trash"
      x-audience: operators
      x-action: predastore:ViewTrash
      parameters:
        - { name: name, in: path, required: true, schema: { type: string } }
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/SelectTrash" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/TrashPage" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/buckets/{name}/trash/period:
    post:
      operationId: configureTrash
      summary: "Set how long a bucket keeps the versions that are deleted or overwritten from now on"
      x-audience: operators
      x-action: predastore:ConfigureTrash
      parameters:
        - { name: name, in: path, required: true, schema: { type: string } }
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/ConfigureTrash" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/Trash" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/buckets/{name}/trash/purge:
    post:
      operationId: purgeTrash
      summary: "Permanently remove versions from a trash, or count them"
      description: "Without a key or prefix, it also removes a deleted bucket. Repeat the request while the response has `next_token`."
      x-audience: operators
      x-action: predastore:PurgeTrash
      x-feature-level: 24
      parameters:
        - { name: name, in: path, required: true, schema: { type: string } }
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/PurgeTrash" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/PurgedTrash" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/buckets/{name}/usage:
    post:
      operationId: countUsage
      summary: "Count the objects below a prefix, by folder"
      description: "A request counts for about a second; repeat it with `resume` while the response has `next`. A session needs the permissions of the S3 listings."
      x-audience: operators
      x-action: predastore:CountUsage
      x-sessions: handler
      parameters:
        - { name: name, in: path, required: true, schema: { type: string } }
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/UsageQuery" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/PrefixUsage" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/certificates:
    get:
      operationId: listRevokedCertificates
      summary: "List the revoked certificates"
      x-audience: operators
      x-action: predastore:ListRevokedCertificates
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/RevokedCertificates" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/certificates/nodes:
    get:
      operationId: listRevokedCertificates2
      summary: "List the certificates that the nodes use, and the revoked ones"
      x-audience: nodes
      x-action: predastore:ListRevokedCertificates
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/CertificateList" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/certificates/{serial}/revoke:
    post:
      operationId: revokeCertificate
      summary: "Revoke a certificate permanently"
      description: "All nodes reject it within a second. Revoking the caller's own certificate returns 409. The name of an operator or monitor in place of the serial number revokes all its certificates."
      x-audience: operators
      x-action: predastore:RevokeCertificate
      x-sessions: never
      parameters:
        - { name: serial, in: path, required: true, schema: { type: string } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/RevokedCertificates" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/classes:
    get:
      operationId: listStorageClasses
      summary: "List the storage classes"
      x-audience: nodes
      x-action: predastore:ListStorageClasses
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/StorageClassList" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/classes/{name}:
    post:
      operationId: setStorageClass
      summary: "Set the scheme, pool or compression of a storage class"
      description: "All nodes apply the change to new objects within a second."
      x-audience: operators
      x-action: predastore:SetStorageClass
      parameters:
        - { name: name, in: path, required: true, schema: { type: string } }
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/SetStorageClass" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/StorageClass" } } }
        default: { $ref: "#/components/responses/Error" }
    delete:
      operationId: resetStorageClass
      summary: "Make a storage class use the settings of each bucket"
      x-audience: operators
      x-action: predastore:ResetStorageClass
      parameters:
        - { name: name, in: path, required: true, schema: { type: string } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/StorageClass" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/cluster:
    get:
      operationId: getCluster
      summary: "Show the cluster settings"
      description: "While the cluster waits for its upgrade, the response has only `feature_level` and `upgrade`."
      x-audience: nodes
      x-action: predastore:GetCluster
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/Cluster" } } }
        default: { $ref: "#/components/responses/Error" }
    post:
      operationId: setCluster
      summary: "Change the cluster settings"
      x-audience: operators
      x-action: predastore:SetCluster
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/SetCluster" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/Cluster" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/cluster/shared:
    get:
      operationId: getCluster2
      summary: "Show the settings that nodes inherit, with their origins"
      x-audience: nodes
      x-action: predastore:GetCluster
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/SharedSettingList" } } }
        default: { $ref: "#/components/responses/Error" }
    post:
      operationId: setCluster2
      summary: "Change the settings that nodes inherit"
      description: "A node's own configuration takes precedence."
      x-audience: operators
      x-action: predastore:SetCluster
      x-sessions: never
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/SetSharedSettings" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/SharedSettingList" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/derived-keys:
    get:
      operationId: listKeys2
      summary: "List the keys that other credentials have created"
      description: "Omits their effective access and their last use."
      x-audience: operators
      x-action: predastore:ListKeys
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/KeyList" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/drives/{node}:
    get:
      operationId: listDrives
      summary: "List the drives of a node"
      description: "Drive requests for another node are forwarded. Forwarded changes require an operator."
      x-audience: nodes
      x-action: predastore:ListDrives
      parameters:
        - { name: node, in: path, required: true, schema: { type: string } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/DriveList" } } }
        default: { $ref: "#/components/responses/Error" }
    post:
      operationId: changeDrives
      summary: "Reload the drives from the node's configuration file"
      description: "New drives are opened. A drive that is no longer listed is released if it is empty or has failed."
      x-audience: serving-node
      x-action: predastore:ChangeDrives
      parameters:
        - { name: node, in: path, required: true, schema: { type: string } }
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/ReloadDrives" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/DriveList" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/drives/{node}/add:
    post:
      operationId: changeDrives2
      summary: "Add a drive, or cancel its removal"
      description: "The directory must exist and be writable by the server."
      x-audience: serving-node
      x-action: predastore:ChangeDrives
      parameters:
        - { name: node, in: path, required: true, schema: { type: string } }
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/AddDrive" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/DriveList" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/drives/{node}/compact:
    post:
      operationId: changeDrives5
      summary: "Start to free the reclaimable space of a node's online drives"
      x-audience: serving-node
      x-action: predastore:ChangeDrives
      x-feature-level: 24
      parameters:
        - { name: node, in: path, required: true, schema: { type: string } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/DriveList" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/drives/{node}/remove:
    post:
      operationId: changeDrives4
      summary: "Start the removal of a drive"
      description: "The node moves its shards and then releases it. Poll the list until the drive is absent or has a removal_error."
      x-audience: serving-node
      x-action: predastore:ChangeDrives
      parameters:
        - { name: node, in: path, required: true, schema: { type: string } }
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/DrivePath" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/DriveList" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/drives/{node}/replace:
    post:
      operationId: changeDrives3
      summary: "Use the disk that is mounted in place of a failed drive"
      x-audience: serving-node
      x-action: predastore:ChangeDrives
      parameters:
        - { name: node, in: path, required: true, schema: { type: string } }
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/DrivePath" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/DriveList" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/drives/{node}/scrub:
    post:
      operationId: startScrub
      summary: "Start a priority scrub of a node's drives"
      description: "A running priority scrub continues."
      x-audience: serving-node
      x-action: predastore:StartScrub
      parameters:
        - { name: node, in: path, required: true, schema: { type: string } }
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/StartScrub" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/DriveList" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/heal:
    get:
      operationId: getHeal
      summary: "Show the progress of repair, as the leader reports it"
      x-audience: nodes
      x-action: predastore:GetHeal
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/Heal" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/heal/rate:
    put:
      operationId: setHealRate
      summary: "Limit the combined repair rate of all nodes"
      x-audience: operators
      x-action: predastore:SetHealRate
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/RateLimit" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/RateLimit" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/heal/{verb}:
    post:
      operationId: changeHeal
      summary: "Start, pause or resume repair"
      description: "`start` also scans all drives for missing shards. `acknowledge` accepts the loss of the unrepairable chunks, and deletes nothing."
      x-audience: operators
      x-action: predastore:ChangeHeal
      parameters:
        - { name: verb, in: path, required: true, schema: { type: string, enum: [start, pause, resume, acknowledge] } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/Heal" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/health/mute:
    post:
      operationId: muteHealthCheck
      summary: "Mute current problems for a time"
      description: "Returns all mutes."
      x-audience: operators
      x-action: predastore:MuteHealthCheck
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/MuteRequest" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/MuteList" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/health/unmute:
    post:
      operationId: muteHealthCheck2
      summary: "End mutes"
      description: "Returns the remaining ones."
      x-audience: operators
      x-action: predastore:MuteHealthCheck
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/UnmuteRequest" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/MuteList" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/import-iam:
    post:
      operationId: importIam
      summary: "Import the users, groups, service accounts and policies of a MinIO IAM export or of its drives"
      description: "Existing identities are never changed."
      x-audience: operators
      x-action: predastore:ImportIam
      x-sessions: never
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/ImportIam" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/IamImportReport" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/import-plan/buckets:
    post:
      operationId: planImport
      summary: "List the buckets of a source"
      x-audience: operators
      x-action: predastore:PlanImport
      x-sessions: never
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/ImportSource" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/SourceBucketList" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/import-plan/check:
    post:
      operationId: planImport3
      summary: "Check whether the import of a bucket can start"
      x-audience: operators
      x-action: predastore:PlanImport
      x-sessions: never
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/ImportRequest" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/ImportCheck" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/import-plan/directories:
    post:
      operationId: planImport2
      summary: "Check the directories of an import on their node"
      x-audience: operators
      x-action: predastore:PlanImport
      x-sessions: never
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/ImportDirectories" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/DirectorySummary" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/import-plan/scan:
    post:
      operationId: planImport4
      summary: "Examine one page of a source bucket's versions"
      x-audience: operators
      x-action: predastore:PlanImport
      x-sessions: never
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/ImportScanRequest" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/ImportScanPage" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/import-plan/space:
    get:
      operationId: planImport5
      summary: "Show the space that an import can use"
      x-audience: operators
      x-action: predastore:PlanImport
      x-sessions: never
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/ImportSpace" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/imports:
    get:
      operationId: listImports
      summary: "List the imports of buckets"
      description: "The list has at most 200 problems."
      x-audience: nodes
      x-action: predastore:ListImports
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/ImportList" } } }
        default: { $ref: "#/components/responses/Error" }
    post:
      operationId: startImport
      summary: "Start the import of a bucket"
      description: "Repeating the request replaces the credentials and options."
      x-audience: operators
      x-action: predastore:StartImport
      x-sessions: never
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/ImportRequest" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/BucketImport" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/imports/limits:
    put:
      operationId: setImportLimits
      summary: "Limit the rate and concurrency of all imports"
      x-audience: operators
      x-action: predastore:SetImportLimits
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/ImportLimits" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/ImportList" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/imports/{verb}:
    post:
      operationId: changeImports
      summary: "Pause, resume or wake all imports"
      description: "Resuming also restarts a stopped job. Waking ends the long pauses between the passes over an idle source."
      x-audience: operators
      x-action: predastore:ChangeImports
      parameters:
        - { name: verb, in: path, required: true, schema: { type: string, enum: [pause, resume, wake] } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/ImportList" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/jobs:
    get:
      operationId: listJobs
      summary: "List the background jobs"
      x-audience: nodes
      x-action: predastore:ListJobs
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/JobList" } } }
        default: { $ref: "#/components/responses/Error" }
    post:
      operationId: startJob
      summary: "Start a job"
      x-audience: operators
      x-action: predastore:StartJob
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/StartJob" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/Job" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/jobs/migration-preview:
    post:
      operationId: startJob2
      summary: "Count the data that a migration would rewrite, for at most two seconds"
      x-audience: operators
      x-action: predastore:StartJob
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/MigrationQuery" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/MigrationPreview" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/jobs/rate:
    put:
      operationId: setJobRate
      summary: "Limit the combined rate of all jobs"
      x-audience: operators
      x-action: predastore:SetJobRate
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/RateLimit" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/RateLimit" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/jobs/{id}/{verb}:
    post:
      operationId: changeJob
      summary: "Pause, resume, cancel or retry a job"
      x-audience: operators
      x-action: predastore:ChangeJob
      parameters:
        - { name: id, in: path, required: true, schema: { type: string } }
        - { name: verb, in: path, required: true, schema: { type: string, enum: [pause, resume, cancel, retry] } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/Job" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/keys:
    get:
      operationId: listKeys
      summary: "List the S3 access keys, without their secrets"
      x-audience: operators
      x-action: predastore:ListKeys
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/KeyList" } } }
        default: { $ref: "#/components/responses/Error" }
    post:
      operationId: createKey
      summary: "Create an access key"
      description: "All nodes accept it within 5 s."
      x-audience: operators
      x-action: predastore:CreateKey
      x-sessions: root
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/CreateKey" } } }
      responses:
        "201":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/KeyWithSecret" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/keys/{id}:
    put:
      operationId: importKey
      summary: "Add an access key with an existing id and secret"
      x-audience: operators
      x-action: predastore:ImportKey
      x-sessions: root
      parameters:
        - { name: id, in: path, required: true, schema: { type: string } }
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/ImportKey" } } }
      responses:
        "201":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/Key" } } }
        default: { $ref: "#/components/responses/Error" }
    delete:
      operationId: removeKey
      summary: "Remove an access key"
      description: "All nodes reject it within 5 s."
      x-audience: operators
      x-action: predastore:RemoveKey
      x-sessions: root
      parameters:
        - { name: id, in: path, required: true, schema: { type: string } }
      responses:
        "204":
          description: Success
        default: { $ref: "#/components/responses/Error" }
  /v1/keys/{id}/copy:
    post:
      operationId: createKey2
      summary: "Create an access key with the settings of another, which is not changed"
      x-audience: operators
      x-action: predastore:CreateKey
      x-sessions: root
      parameters:
        - { name: id, in: path, required: true, schema: { type: string } }
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/CopyKey" } } }
      responses:
        "201":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/KeyWithSecret" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/keys/{id}/disable:
    post:
      operationId: disableKey
      summary: "Disable an access key"
      description: "All nodes reject it within 5 s."
      x-audience: operators
      x-action: predastore:DisableKey
      x-sessions: root
      parameters:
        - { name: id, in: path, required: true, schema: { type: string } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/Key" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/keys/{id}/enable:
    post:
      operationId: enableKey
      summary: "Enable a disabled access key"
      x-audience: operators
      x-action: predastore:EnableKey
      x-sessions: root
      parameters:
        - { name: id, in: path, required: true, schema: { type: string } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/Key" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/keys/{id}/permissions:
    post:
      operationId: setKeyPermissions
      summary: "Replace a key's policy"
      description: "A generated user that shares it changes too, with its keys."
      x-audience: operators
      x-action: predastore:SetKeyPermissions
      x-sessions: root
      parameters:
        - { name: id, in: path, required: true, schema: { type: string } }
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/KeyPermissions" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/ChangedKey" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/keys/{id}/rotate:
    post:
      operationId: rotateKey
      summary: "Generate a new secret"
      description: "All nodes reject the old one within 5 s."
      x-audience: operators
      x-action: predastore:RotateKey
      x-sessions: root
      parameters:
        - { name: id, in: path, required: true, schema: { type: string } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/KeyWithSecret" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/kms:
    get:
      operationId: getKmsStatus
      summary: "Show the master keys, and which nodes can use them"
      x-audience: nodes
      x-action: predastore:GetKmsStatus
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/KmsStatus" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/kms/export:
    post:
      operationId: exportKeyring
      summary: "Download the keyring"
      description: "It contains the master keys in plaintext."
      x-audience: operators
      x-action: predastore:ExportKeyring
      x-sessions: never
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/KeyringExport" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/kms/export/confirm:
    post:
      operationId: confirmExport
      summary: "Record that an exported keyring has been stored"
      x-audience: operators
      x-action: predastore:ConfirmExport
      x-sessions: never
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/ConfirmExport" } } }
      responses:
        "204":
          description: Success
        default: { $ref: "#/components/responses/Error" }
  /v1/kms/import:
    post:
      operationId: importKeyring
      summary: "Add the keys of an exported keyring to all nodes"
      x-audience: operators
      x-action: predastore:ImportKeyring
      x-sessions: never
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/ImportKeyring" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/KeyringImport" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/kms/keys:
    get:
      operationId: listMasterKeys
      summary: "List the master keys and their versions"
      x-audience: nodes
      x-action: predastore:ListMasterKeys
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/MasterKeyList" } } }
        default: { $ref: "#/components/responses/Error" }
    post:
      operationId: createMasterKey
      summary: "Create a master key"
      x-audience: operators
      x-action: predastore:CreateMasterKey
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/CreateMasterKey" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/MasterKey" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/kms/recovery:
    get:
      operationId: getRecoveryKit
      summary: "Download the keys that are wrapped for the recovery secret"
      x-audience: operators
      x-action: predastore:GetRecoveryKit
      x-sessions: never
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/RecoverySecret" } } }
        default: { $ref: "#/components/responses/Error" }
    post:
      operationId: confirmSecret
      summary: "Wrap all keys for a recovery secret"
      x-audience: operators
      x-action: predastore:ConfirmSecret
      x-sessions: never
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/ConfirmSecret" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/RecoverySecret" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/kms/reseal:
    post:
      operationId: resealSecrets
      summary: "Encrypt the secrets in the metadata with a new sealing key"
      x-audience: operators
      x-action: predastore:ResealSecrets
      x-sessions: never
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/ResealSecrets" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/ResealedSecrets" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/kms/retire:
    post:
      operationId: retireMasterKey
      summary: "Erase an unused version of a master key from all keyrings"
      x-audience: operators
      x-action: predastore:RetireMasterKey
      x-sessions: never
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/RetireMasterKey" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/MasterKey" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/kms/rotate:
    post:
      operationId: rotateMasterKey
      summary: "Add a version to a master key, and start the job that rewraps its bucket keys"
      x-audience: operators
      x-action: predastore:RotateMasterKey
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/RotateMasterKey" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/Job" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/lifecycle:
    get:
      operationId: getLifecycle
      summary: "Show the state of lifecycle processing"
      x-audience: nodes
      x-action: predastore:GetLifecycle
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/Lifecycle" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/lifecycle-plan:
    post:
      operationId: planLifecycle
      summary: "List one page of the actions that a bucket's lifecycle rules would take"
      description: "Changes nothing."
      x-audience: operators
      x-action: predastore:PlanLifecycle
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/LifecycleDryRun" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/LifecyclePlan" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/lifecycle/day:
    put:
      operationId: setLifecycleDay
      summary: "Set the length of a lifecycle day, for tests"
      description: "Only a cluster without buckets can shorten it."
      x-audience: operators
      x-action: predastore:SetLifecycleDay
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/LifecycleDay" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/Lifecycle" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/lifecycle/{verb}:
    post:
      operationId: changeLifecycle
      summary: "Pause or enable lifecycle processing in the cluster"
      description: "Paused buckets stay paused."
      x-audience: operators
      x-action: predastore:ChangeLifecycle
      parameters:
        - { name: verb, in: path, required: true, schema: { type: string, enum: [pause, enable] } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/Lifecycle" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/lost-objects:
    post:
      operationId: getHeal2
      summary: "List the objects that have too few intact shards"
      description: "A page may be empty and have a cursor."
      x-audience: nodes
      x-action: predastore:GetHeal
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/ListLostObjects" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/LostObjects" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/meta:
    get:
      operationId: listMembers
      summary: "List the metadata replicas, as the leader sees them"
      x-audience: nodes
      x-action: predastore:ListMembers
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/Members" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/meta/backup:
    get:
      operationId: getBackup
      summary: "Download a consistent metadata backup"
      description: "It contains all acknowledged writes, and the secret keys. An aborted response is incomplete."
      x-audience: operators
      x-action: predastore:GetBackup
      x-sessions: never
      responses:
        "200":
          description: Success
          content: { application/octet-stream: {} }
        default: { $ref: "#/components/responses/Error" }
  /v1/meta/backup/schedule:
    get:
      operationId: getBackupSchedule
      summary: "Show the backup schedule and its last result"
      x-audience: nodes
      x-action: predastore:GetBackupSchedule
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/BackupState" } } }
        default: { $ref: "#/components/responses/Error" }
    put:
      operationId: setBackupSchedule
      summary: "Schedule backups to another S3 store"
      description: "The first one starts immediately."
      x-audience: operators
      x-action: predastore:SetBackupSchedule
      x-sessions: never
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/SetBackupSchedule" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/BackupState" } } }
        default: { $ref: "#/components/responses/Error" }
    delete:
      operationId: endBackupSchedule
      summary: "Stop scheduled backups"
      x-audience: operators
      x-action: predastore:EndBackupSchedule
      x-sessions: never
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/BackupState" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/meta/{node}/{verb}:
    post:
      operationId: changeMember
      summary: "Change the metadata replica of a node, by name or id"
      description: "Changes are committed one at a time, and rejected if they would lose the quorum."
      x-audience: operators
      x-action: predastore:ChangeMember
      parameters:
        - { name: node, in: path, required: true, schema: { type: string } }
        - { name: verb, in: path, required: true, schema: { type: string, enum: [add, promote, demote, remove, transfer] } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/Members" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/nodes:
    get:
      operationId: listNodes
      summary: "List the nodes, including removed ones"
      x-audience: nodes
      x-action: predastore:ListNodes
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/NodeList" } } }
        default: { $ref: "#/components/responses/Error" }
    post:
      operationId: putNode
      summary: "Register a node, or change its name or addresses"
      x-audience: operators
      x-action: predastore:PutNode
      x-sessions: never
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/PutNode" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/RegisteredNode" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/nodes/{name}/join:
    post:
      operationId: joinNode
      summary: "Join with a token"
      description: "`name` is the id of the node."
      x-audience: its-node
      x-action: predastore:JoinNode
      x-sessions: never
      parameters:
        - { name: name, in: path, required: true, schema: { type: string } }
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/JoinNode" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/JoinedNode" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/nodes/{name}/maintenance:
    put:
      operationId: setMaintenance
      summary: "Start or end the maintenance mode of a node"
      x-audience: operators
      x-action: predastore:SetMaintenance
      parameters:
        - { name: name, in: path, required: true, schema: { type: string } }
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/Maintenance" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/Maintenance" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/nodes/{name}/{verb}:
    post:
      operationId: changeNode
      summary: "Drain, activate, remove or replace a node"
      x-audience: operators
      x-action: predastore:ChangeNode
      parameters:
        - { name: name, in: path, required: true, schema: { type: string } }
        - { name: verb, in: path, required: true, schema: { type: string, enum: [drain, activate, remove, replace] } }
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/ChangeNode" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/TopologyChange" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/notifications/{bucket}:
    get:
      operationId: browse2
      summary: "Show the usable targets and the backlogs of a bucket"
      description: "A session needs s3:GetBucketNotification."
      x-audience: operators
      x-action: predastore:Browse
      x-sessions: handler
      parameters:
        - { name: bucket, in: path, required: true, schema: { type: string } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/BucketNotifications" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/permissions:
    post:
      operationId: getPermissions
      summary: "List the actions that the caller may take"
      description: "Conditions on request headers, tags and object ACLs are evaluated as if those were absent."
      x-audience: operators
      x-action: predastore:GetPermissions
      x-sessions: handler
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/PermissionsQuery" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/Permissions" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/policies/grants:
    post:
      operationId: validatePolicy
      summary: "Generate the policy for grants, or find the grants of a policy"
      x-audience: operators
      x-action: predastore:ValidatePolicy
      x-sessions: handler
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/ConvertGrants" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/PolicyGrants" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/policies/validate:
    post:
      operationId: validatePolicy2
      summary: "Check a policy document without saving it"
      x-audience: operators
      x-action: predastore:ValidatePolicy
      x-sessions: handler
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/PolicyDraft" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/PolicyValidation" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/pools:
    get:
      operationId: listPools
      summary: "List the pools"
      x-audience: nodes
      x-action: predastore:ListPools
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/PoolList" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/pools/{name}:
    post:
      operationId: setPool
      summary: "Change the settings of a pool"
      description: "All nodes apply the change within a second."
      x-audience: operators
      x-action: predastore:SetPool
      parameters:
        - { name: name, in: path, required: true, schema: { type: string } }
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/PoolRequest" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/PoolList" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/public-access/{bucket}:
    get:
      operationId: getPermissions2
      summary: "Show what a bucket of the caller's account grants to everyone"
      description: "It requires s3:GetBucketPolicy. A certificate counts as the root user of the first account."
      x-audience: operators
      x-action: predastore:GetPermissions
      x-sessions: handler
      parameters:
        - { name: bucket, in: path, required: true, schema: { type: string } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/PublicAccess" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/replication:
    get:
      operationId: listReplication
      summary: "Show the replication destinations of all buckets"
      x-audience: nodes
      x-action: predastore:ListReplication
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/ReplicationOverview" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/replication/buckets/{bucket}:
    get:
      operationId: browse3
      summary: "Show the destinations of a bucket and the objects that were not replicated"
      description: "A session needs predastore:ListReplication, or sees less with s3:GetReplicationConfiguration."
      x-audience: nodes
      x-action: predastore:Browse
      x-sessions: handler
      parameters:
        - { name: bucket, in: path, required: true, schema: { type: string } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/BucketReplication" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/replication/buckets/{bucket}/{verb}:
    post:
      operationId: changeReplication
      summary: "Pause, resume or retry the replication of a bucket"
      x-audience: operators
      x-action: predastore:ChangeReplication
      parameters:
        - { name: bucket, in: path, required: true, schema: { type: string } }
        - { name: verb, in: path, required: true, schema: { type: string, enum: [pause, resume, retry] } }
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/ChangeReplication" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/ChangedReplication" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/replication/rate:
    put:
      operationId: setReplicationRate
      summary: "Limit the rate of replication"
      x-audience: operators
      x-action: predastore:SetReplicationRate
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/ReplicationRate" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/ReplicationRate" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/replication/test/{bucket}:
    post:
      operationId: testTarget
      summary: "Test the destination of a stored replication rule"
      description: "Also returns 200 if it lacks a permission or a feature."
      x-audience: operators
      x-action: predastore:TestTarget
      parameters:
        - { name: bucket, in: path, required: true, schema: { type: string } }
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/TestReplicationRule" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/ReplicationRuleTest" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/replication/verify/{bucket}:
    post:
      operationId: verifyReplication
      summary: "Compare one page of a bucket's objects with their replicas"
      x-audience: operators
      x-action: predastore:VerifyReplication
      parameters:
        - { name: bucket, in: path, required: true, schema: { type: string } }
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/VerifyReplication" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/ReplicaComparison" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/revocations:
    post:
      operationId: revokeDerived
      summary: "Revoke a key, user or role together with its derived keys"
      description: "Returns the derived keys that it has disabled."
      x-audience: operators
      x-action: predastore:RevokeDerived
      x-sessions: root
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/Revocation" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/KeyList" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/ring:
    get:
      operationId: showRing
      summary: "Show the ring, the staged change, and the data to move"
      x-audience: nodes
      x-action: predastore:ShowRing
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/RingState" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/ring/apply:
    post:
      operationId: applyRing
      summary: "Apply the staged ring"
      x-audience: operators
      x-action: predastore:ApplyRing
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/ApplyRing" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/TopologyChange" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/ring/assign:
    post:
      operationId: stageRing
      summary: "Stage a change of the ring"
      x-audience: operators
      x-action: predastore:StageRing
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/AssignNode" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/RingState" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/ring/revert:
    post:
      operationId: revertRing
      summary: "Discard the staged ring"
      x-audience: operators
      x-action: predastore:RevertRing
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/RingState" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/scrub:
    get:
      operationId: getScrub
      summary: "Show the scrub of every drive in the cluster"
      description: "Needs no quorum."
      x-audience: everyone
      x-action: predastore:GetScrub
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/ScrubList" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/sso:
    get:
      operationId: getSso
      summary: "Show the settings of single sign-on, and check the provider"
      x-audience: operators
      x-action: predastore:GetSso
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/SsoStatus" } } }
        default: { $ref: "#/components/responses/Error" }
    post:
      operationId: setSso
      summary: "Set the provider through which people sign in"
      x-audience: operators
      x-action: predastore:SetSso
      x-sessions: never
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/SetSso" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/SsoStatus" } } }
        default: { $ref: "#/components/responses/Error" }
    delete:
      operationId: setSso2
      summary: "Turn single sign-on off"
      description: "This suspends the keys, links and sessions of all people."
      x-audience: operators
      x-action: predastore:SetSso
      x-sessions: never
      responses:
        "204":
          description: Success
        default: { $ref: "#/components/responses/Error" }
  /v1/standby:
    get:
      operationId: getStandby
      summary: "Show the standby, and the time up to which its copy is complete"
      x-audience: nodes
      x-action: predastore:GetStandby
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/StandbyStatus" } } }
        default: { $ref: "#/components/responses/Error" }
    put:
      operationId: startStandby
      summary: "Make this cluster a standby"
      description: "Repeating the request replaces the credentials, and adds buckets."
      x-audience: operators
      x-action: predastore:StartStandby
      x-sessions: never
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/StartStandby" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/StandbyStatus" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/standby/buckets/{bucket}/deleted:
    post:
      operationId: getStandby5
      summary: "List a page of the retained versions of a bucket"
      x-audience: nodes
      x-action: predastore:GetStandby
      x-sessions: never
      parameters:
        - { name: bucket, in: path, required: true, schema: { type: string } }
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/SelectRetained" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/RetainedVersions" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/standby/buckets/{bucket}/differences/{page}:
    get:
      operationId: getStandby4
      summary: "List the differences of the last comparison"
      description: "Pages are numbered from 0."
      x-audience: nodes
      x-action: predastore:GetStandby
      parameters:
        - { name: bucket, in: path, required: true, schema: { type: string } }
        - { name: page, in: path, required: true, schema: { type: string } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/StandbyProblemPage" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/standby/buckets/{bucket}/problems:
    get:
      operationId: getStandby3
      summary: "List the failed and skipped versions of a bucket"
      x-audience: nodes
      x-action: predastore:GetStandby
      parameters:
        - { name: bucket, in: path, required: true, schema: { type: string } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/StandbyProblemPage" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/standby/buckets/{bucket}/purge:
    post:
      operationId: promoteStandby6
      summary: "Permanently delete a page of retained versions"
      description: "Versions with a compliance retention stay, and so do those that a running standby still keeps."
      x-audience: operators
      x-action: predastore:PromoteStandby
      x-sessions: never
      parameters:
        - { name: bucket, in: path, required: true, schema: { type: string } }
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/PurgeRetained" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/PurgedVersions" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/standby/buckets/{bucket}/restore:
    post:
      operationId: promoteStandby5
      summary: "Restore a page of retained versions to another bucket or, after the standby has ended, in place"
      description: "The newest selected version of each key becomes a new object, unless the key has one."
      x-audience: operators
      x-action: predastore:PromoteStandby
      x-sessions: never
      parameters:
        - { name: bucket, in: path, required: true, schema: { type: string } }
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/RestoreRetained" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/RestoredObjects" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/standby/demote:
    post:
      operationId: promoteStandby3
      summary: "At the source, reject all writes, so that a promotion loses none"
      x-audience: operators
      x-action: predastore:PromoteStandby
      x-sessions: never
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/StandbyStatus" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/standby/keep-deleted:
    put:
      operationId: startStandby2
      summary: "Change how long deleted versions stay"
      description: "A shorter period deletes older ones."
      x-audience: operators
      x-action: predastore:StartStandby
      x-sessions: never
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/StandbyRetention" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/StandbyStatus" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/standby/limits:
    put:
      operationId: setStandbyLimits
      summary: "Limit the rate and concurrency of the standby"
      x-audience: operators
      x-action: predastore:SetStandbyLimits
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/StandbyLimits" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/StandbyStatus" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/standby/notes:
    get:
      operationId: getStandby2
      summary: "List up to 1,000 settings and identities that differ from the source's"
      x-audience: nodes
      x-action: predastore:GetStandby
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/StandbyProblemPage" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/standby/pause:
    post:
      operationId: changeStandby
      summary: "Stop applying the source's changes"
      x-audience: operators
      x-action: predastore:ChangeStandby
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/StandbyStatus" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/standby/promote:
    post:
      operationId: promoteStandby2
      summary: "Take over from the source"
      description: "The request has ended when the state is `promoted`. At a demoted cluster, undo the demotion."
      x-audience: operators
      x-action: predastore:PromoteStandby
      x-sessions: never
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/PromoteStandby" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/StandbyStatus" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/standby/resume:
    post:
      operationId: changeStandby3
      summary: "Follow the source again"
      description: "After a rewind or an automatic pause, this needs a certificate."
      x-audience: operators
      x-action: predastore:ChangeStandby
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/StandbyStatus" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/standby/resync:
    post:
      operationId: changeStandby4
      summary: "Follow the source again, and compare all listings"
      x-audience: operators
      x-action: predastore:ChangeStandby
      x-sessions: never
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/StandbyStatus" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/standby/rewind:
    post:
      operationId: promoteStandby
      summary: "Return the copy to an earlier time"
      description: "The request has ended when the state is `paused`."
      x-audience: operators
      x-action: predastore:PromoteStandby
      x-sessions: never
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/RewindStandby" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/StandbyStatus" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/standby/stop:
    post:
      operationId: promoteStandby4
      summary: "End the standby, and keep its objects"
      description: "The request has ended when the state is `stopped`."
      x-audience: operators
      x-action: predastore:PromoteStandby
      x-sessions: never
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/StandbyStatus" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/standby/verify:
    post:
      operationId: verifyStandby
      summary: "Start a comparison with the source"
      description: "It replaces the previous one."
      x-audience: operators
      x-action: predastore:VerifyStandby
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/VerifyStandby" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/StandbyStatus" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/standbys/{id}:
    delete:
      operationId: changeStandby2
      summary: "At the source, stop expecting the reports of a standby"
      description: "Its key stays valid."
      x-audience: operators
      x-action: predastore:ChangeStandby
      parameters:
        - { name: id, in: path, required: true, schema: { type: string } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/StandbyStatus" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/status:
    get:
      operationId: getStatus
      summary: "Show the state of the cluster"
      description: "Also returns 200 while it is degraded or unavailable."
      x-audience: everyone
      x-action: predastore:GetStatus
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/Status" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/targets:
    get:
      operationId: listTargets
      summary: "List the targets and the event backlogs of all buckets"
      x-audience: nodes
      x-action: predastore:ListTargets
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/TargetList" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/targets/{name}:
    put:
      operationId: setTarget
      summary: "Add or change a target"
      description: "Unless `signing_secret` is present, a new webhook gets a generated one."
      x-audience: operators
      x-action: predastore:SetTarget
      x-sessions: root
      parameters:
        - { name: name, in: path, required: true, schema: { type: string } }
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/SetTarget" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/StoredTarget" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/targets/{name}/discard:
    post:
      operationId: discardEvents
      summary: "Discard pending events of a target"
      description: "They count as lost."
      x-audience: operators
      x-action: predastore:DiscardEvents
      parameters:
        - { name: name, in: path, required: true, schema: { type: string } }
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/DiscardEvents" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/DiscardedEvents" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/targets/{name}/remove:
    post:
      operationId: removeTarget
      summary: "Remove a target"
      description: "Without `force`, returns 409 while it has rules or pending events."
      x-audience: operators
      x-action: predastore:RemoveTarget
      parameters:
        - { name: name, in: path, required: true, schema: { type: string } }
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/RemoveTarget" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/DiscardedEvents" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/targets/{name}/test:
    post:
      operationId: testTarget2
      summary: "Send a test message from this node"
      description: "Also returns 200 if that fails."
      x-audience: operators
      x-action: predastore:TestTarget
      parameters:
        - { name: name, in: path, required: true, schema: { type: string } }
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/TestTarget" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/TargetTest" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/time-plan:
    post:
      operationId: planTime
      summary: "List one page of the buckets in which a confirmation of the time would end locks or expire data"
      description: "Changes nothing."
      x-audience: operators
      x-action: predastore:PlanTime
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/TimePlanRequest" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/TimePlan" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/time/confirm:
    post:
      operationId: confirmTime
      summary: "Confirm that the clock is right after a jump or an outage"
      description: "Locks then end, and data expires, by the clock."
      x-audience: operators
      x-action: predastore:ConfirmTime
      x-sessions: never
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/TimeConfirmation" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/ConfirmedTime" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/trace:
    post:
      operationId: traceRequests
      summary: "Poll the S3 requests that all nodes have finished"
      description: "The first call starts the trace and returns none. Repeating a call with the same cursor returns its requests again."
      x-audience: operators
      x-action: predastore:TraceRequests
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/TraceQuery" } } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/TracePage" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/trash:
    get:
      operationId: viewTrash
      summary: "List the existing and the deleted buckets that have a trash"
      description: "A session sees those on which it is allowed the action."
      x-audience: operators
      x-action: predastore:ViewTrash
      x-sessions: handler
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/TrashList" } } }
        default: { $ref: "#/components/responses/Error" }
components:
  responses:
    Error:
      description: |
        400: invalid request. 403: access denied. 404: not found. 409: conflict with the
        cluster's state. 503: nothing was changed; retry. 500: the outcome is unknown.
        502: the source of an import failed.
      content: { application/json: { schema: { $ref: "#/components/schemas/ErrorBody" } } }
  schemas:
    AcceptImportDeletes:
      type: object
      description: "Nothing is removed if the import has counted more than this."
      additionalProperties: false
      required: [versions, bytes]
      properties:
        versions: { type: integer, minimum: 0, description: "The `deleted_versions` of the import." }
        bytes: { type: integer, minimum: 0, description: "Its `deleted_bytes`." }
    AccessTest:
      type: object
      description: "The request to `POST /v1/accounts/ACCOUNT/explain` that decides a denied request again. The caller is anonymous if `key`, `user` and `role` are empty."
      required: [account, key, user, role, action, resource, context]
      properties:
        account: { type: string, description: "Empty for an anonymous caller." }
        key: { type: string }
        user: { type: string }
        role: { type: string }
        action: { type: string }
        resource: { type: string, description: "BUCKET/KEY, or BUCKET/PREFIX for a listing." }
        context: { type: array, items: { type: string }, description: "The condition keys of the connection, as KEY=VALUE." }
    Account:
      type: object
      required: [id, name, canonical_id, enabled, quota_bytes]
      properties:
        id: { type: string, description: "12 digits." }
        name: { type: string }
        canonical_id: { type: string, description: "Identifies the account in ACLs." }
        enabled: { type: boolean }
        quota_bytes: { type: integer, minimum: 0, description: "For all its buckets together; 0 is unlimited." }
        used_bytes: { type: integer, minimum: 0, description: "As the quota counts them. Only in lists." }
    AccountList:
      type: object
      required: [accounts]
      properties:
        accounts: { type: array, items: { $ref: "#/components/schemas/Account" }, description: "Sorted by id." }
    AccountSettings:
      type: object
      description: "A field that is present replaces the stored value."
      additionalProperties: false
      properties:
        enabled: { type: boolean, description: "False suspends its identities and all access to its buckets." }
        quota: { type: string, description: "Such as 10GiB, or `none`. Existing objects are kept." }
    AccountWithKey:
      type: object
      required: [id, name, canonical_id, enabled, quota_bytes, access_key_id, secret_access_key]
      properties:
        id: { type: string, description: "12 digits." }
        name: { type: string }
        canonical_id: { type: string, description: "Identifies the account in ACLs." }
        enabled: { type: boolean }
        quota_bytes: { type: integer, minimum: 0, description: "For all its buckets together; 0 is unlimited." }
        used_bytes: { type: integer, minimum: 0, description: "As the quota counts them. Only in lists." }
        access_key_id: { type: string, description: "Of the account's root user." }
        secret_access_key: { type: string, description: "No other response contains the secret." }
    Activity:
      type: object
      description: "The S3 requests of all nodes during the last 10 minutes."
      required: [start_ms, slot_ms, reads, writes, others, missing_nodes]
      properties:
        start_ms: { type: integer, description: "The start of the first slot, since 1970." }
        slot_ms: { type: integer, description: "The duration of a slot." }
        reads: { $ref: "#/components/schemas/ActivitySeries", description: "GET and HEAD of objects." }
        writes: { $ref: "#/components/schemas/ActivitySeries", description: "Uploads and copies of objects and parts." }
        others: { $ref: "#/components/schemas/ActivitySeries", description: "Listings, deletions and settings." }
        missing_nodes: { type: array, items: { type: string }, description: "Nodes whose latest slots are not included." }
    ActivitySeries:
      type: object
      description: "One value for each slot, oldest first. Divide counts by the slot's duration to get rates."
      required: [requests, bytes, client_errors, server_errors, p50_us, p99_us]
      properties:
        requests: { type: array, items: { type: integer, minimum: 0 }, description: "Requests that finished in the slot." }
        bytes: { type: array, items: { type: integer, minimum: 0 }, description: "Body bytes received and sent during the slot." }
        client_errors: { type: array, items: { type: integer, minimum: 0 }, description: "Responses with a 4xx status." }
        server_errors: { type: array, items: { type: integer, minimum: 0 }, description: "Responses with a 5xx status." }
        p50_us: { type: array, items: { type: integer, minimum: 0 }, description: "Latency, within 13 %. 0 without requests." }
        p99_us: { type: array, items: { type: integer, minimum: 0 } }
    AddDrive:
      type: object
      additionalProperties: false
      required: [path]
      properties:
        path: { type: string, description: "The absolute path of an empty directory." }
        capacity_bytes: { type: integer, minimum: 0, description: "0 uses the entire file system." }
        pool: { type: string, description: "Labels the drive." }
    AppliedChange:
      type: object
      required: [action, kind, name]
      properties:
        action: { type: string, enum: ["create", "update", "keep"] }
        kind: { type: string, enum: ["bucket", "class", "group", "key", "policy", "pool", "sso", "target", "user"] }
        name: { type: string }
        details: { type: array, items: { type: string }, description: "Such as `remove lifecycle rule old`." }
        previews: { type: object, additionalProperties: { $ref: "#/components/schemas/RulePreview" }, description: "Of the changed lifecycle rules, by id." }
    AppliedChanges:
      type: object
      required: [changes]
      properties:
        changes: { type: array, items: { $ref: "#/components/schemas/AppliedChange" } }
        revoked_keys: { type: array, items: { type: string }, description: "The keys whose declared secret was not installed or enabled, because it is revoked." }
        account_disabled: { type: boolean, description: "Set if the account is disabled." }
        followed: { type: array, items: { type: string }, description: "The entries that a standby takes from its source instead, such as `user app`." }
        kept: { type: array, items: { $ref: "#/components/schemas/AppliedChange" }, description: "How the declared resources still differ from the manifest afterwards." }
        undeclared: { type: array, items: { $ref: "#/components/schemas/UndeclaredResources" }, description: "Only for a dry run: what exists in the account, and is not in the manifest." }
    ApplyRing:
      type: object
      properties:
        dry_run: { type: boolean, description: "Return the plan and change nothing." }
        force: { type: boolean, description: "Proceed even if writes stop or nodes become too full." }
        lose_data: { type: boolean, description: "Remove a dead node even if chunks become unreadable." }
        sum: { type: string, description: "Must match the staged ring." }
        version: { type: integer, minimum: 0, description: "Must match the staged ring if `sum` is empty." }
    AssignNode:
      type: object
      required: [node]
      properties:
        node: { type: string, description: "A name or an id." }
        weight: { type: integer, minimum: 0, description: "From 1 to 1000; pins the weight. Unchanged if absent." }
        zone: { type: string, description: "Unchanged if absent." }
        remove: { type: boolean }
        dry_run: { type: boolean, description: "Return the result without staging it." }
        auto_weight: { type: boolean, description: "Unpin the weight. Requires balancing." }
    BackupScheduleOrNull:
      type: [object, "null"]
      required: [endpoint, region, bucket, prefix, access_key_id, ca_pem, every_hours, keep]
      properties:
        endpoint: { type: string, description: "The S3 store, as http(s)://HOST[:PORT]." }
        region: { type: string }
        bucket: { type: string }
        prefix: { type: string }
        access_key_id: { type: string }
        ca_pem: { type: string, description: "The store's CA, if the system does not trust it." }
        every_hours: { type: integer, minimum: 0 }
        keep: { type: integer, minimum: 0, description: "The number of backups to keep." }
    BackupState:
      type: object
      required: [schedule, last]
      properties:
        schedule: { $ref: "#/components/schemas/BackupScheduleOrNull" }
        last: { $ref: "#/components/schemas/LastBackup" }
    BrowsableBucket:
      type: object
      required: [name, created_ms, can_list, prefixes, versioning, is_importing, is_standby, keep_deleted_seconds]
      properties:
        name: { type: string }
        created_ms: { type: integer }
        can_list: { type: boolean, description: "The caller may list the top level of the bucket." }
        prefixes: { type: array, items: { type: string }, description: "Otherwise, the prefixes that the caller may list." }
        versioning: { type: string, enum: ["off", "enabled", "suspended"] }
        objects: { type: integer, minimum: 0, description: "Usage is absent without `can_list`." }
        object_bytes: { type: integer, minimum: 0 }
        is_importing: { type: boolean, description: "The bucket is read-only until its import ends." }
        is_public: { type: boolean, description: "Whether a policy or ACL grants anything to everyone. Absent for buckets of other accounts." }
        noncurrent_versions: { type: integer, minimum: 0, description: "Without delete markers." }
        noncurrent_bytes: { type: integer, minimum: 0 }
        delete_markers: { type: integer, minimum: 0 }
        is_standby: { type: boolean, description: "The bucket is read-only until the standby is promoted." }
        object_lock: { type: boolean, description: "Requires s3:GetBucketObjectLockConfiguration." }
        has_replication: { type: boolean, description: "Whether it has replication rules. Requires s3:GetReplicationConfiguration." }
        part_bytes: { type: integer, minimum: 0, description: "Of incomplete uploads. Requires s3:ListBucketMultipartUploads." }
        keep_deleted_seconds: { type: integer, minimum: 0, description: "The period of the trash; 0 is off." }
    BrowsableBuckets:
      type: object
      required: [buckets]
      properties:
        buckets: { type: array, items: { $ref: "#/components/schemas/BrowsableBucket" }, description: "Those that ListBuckets returns to the caller, and those that it may list. Sorted by name." }
    Bucket:
      type: object
      required: [name, created_ms, region, rs, compression, quota_bytes, versioning, object_lock]
      properties:
        name: { type: string }
        created_ms: { type: integer }
        region: { type: string }
        rs: { type: string, description: "DATA+PARITY, such as 2+1." }
        compression: { type: string, enum: ["default", "none", "lz4", "snappy", "zstd"] }
        quota_bytes: { type: integer, minimum: 0, description: "For all versions and parts together; 0 is unlimited." }
        objects: { type: integer, minimum: 0, description: "Usage is absent until it is counted after an upgrade." }
        object_bytes: { type: integer, minimum: 0, description: "Of current versions, without parity." }
        part_bytes: { type: integer, minimum: 0, description: "Of incomplete multipart uploads." }
        is_public: { type: boolean, description: "Whether a policy or ACL grants anything to everyone. Absent in lists." }
        versioning: { type: string, enum: ["off", "enabled", "suspended"] }
        object_lock: { type: boolean }
        default_retention: { $ref: "#/components/schemas/DefaultRetention" }
        noncurrent_versions: { type: integer, minimum: 0, description: "Without delete markers." }
        noncurrent_bytes: { type: integer, minimum: 0 }
        delete_markers: { type: integer, minimum: 0 }
        encryption: { type: string, enum: ["SSE-S3", "SSE-KMS"], description: "For new objects, from the bucket's default or else the cluster's. Absent if there is neither, and in lists." }
        kms_key: { type: string, description: "Absent for the default master key." }
        account: { type: string, description: "The name of the owner." }
        account_id: { type: string }
        leading_slashes: { type: string, enum: ["keep", "strip"], description: "With `strip`, a request for /key addresses key. Absent in lists." }
        keep_changes_seconds: { type: integer, minimum: 0, description: "How long the change feed keeps all changes; 0 is off. Absent in lists." }
        backlog_limit_bytes: { type: integer, minimum: 0, description: "For kept changes and undelivered events; 0 is the default. Absent in lists." }
        when_full: { type: string, enum: ["drop", "refuse"], description: "Absent in lists." }
        rules: { $ref: "#/components/schemas/BucketRules", description: "Absent in lists, and for console sessions." }
        pool: { type: string, description: "Of new objects. Absent in a cluster with one pool." }
        public_folders: { type: array, items: { type: string }, description: "Present if only these folders are public. Absent in lists." }
        has_policy: { type: boolean, description: "Whether it has a bucket policy. Absent in lists, and for console sessions." }
        keep_deleted_seconds: { type: integer, minimum: 0, description: "How long the trash keeps deleted and overwritten versions; 0 is off." }
        trash_versions: { type: integer, minimum: 0 }
        trash_bytes: { type: integer, minimum: 0, description: "They count against the quota." }
        lifecycle_paused: { type: boolean, description: "These are absent unless true. The last two are also absent in lists, and for console sessions." }
        public_policy_blocked: { type: boolean, description: "A public access block overrides its policy." }
        root_only: { type: boolean, description: "Since its restore, only its account's root user has access." }
        public_notes: { type: array, items: { type: string }, description: "Sentences about ACLs, other statements and encryption that change what everyone can do. Absent if there are none, in lists, and for console sessions." }
    BucketExpiry:
      type: object
      description: "What is due in a bucket once the time is confirmed."
      required: [bucket, locks, objects, versions, uploads, removed_bytes, retained_versions, partial, rules_paused, trash_versions, has_trash]
      properties:
        bucket: { type: string }
        locks: { type: integer, minimum: 0, description: "Retention periods that end." }
        objects: { type: integer, minimum: 0, description: "Deleted, or hidden by a delete marker." }
        versions: { type: integer, minimum: 0, description: "Noncurrent versions and delete markers." }
        uploads: { type: integer, minimum: 0, description: "Aborted by a lifecycle rule." }
        removed_bytes: { type: integer, minimum: 0, description: "Deleted by lifecycle rules." }
        retained_versions: { type: integer, minimum: 0, description: "All that a standby retains. The older ones expire." }
        partial: { type: boolean, description: "The bucket is too large to count completely." }
        rules_paused: { type: boolean, description: "Its rules act only after they are resumed." }
        trash_versions: { type: integer, minimum: 0, description: "All in the trash. Those past their deadlines expire." }
        has_trash: { type: boolean, description: "The trash keeps the versions that the rules delete." }
    BucketImport:
      type: object
      required: [bucket, endpoint, source_bucket, phase, active, follow_emptied, started_ms, updated_ms, pass_started_ms, pass, last_pass_started_ms, caught_up_ms, versions_copied, versions_removed, bytes_copied, bytes_per_second, problems, error, pending_finish_id, finish_id, finish_error, difference_count, difference_pages, accepted_settings, deleted_versions, deleted_bytes, hidden_objects, bytes_removed, deletes_need_consent, finish_lacked_consent, removal_pending, removal_error, all_buckets]
      properties:
        bucket: { type: string }
        endpoint: { type: string }
        source_bucket: { type: string }
        phase: { type: string, enum: ["copying", "catching-up", "last-pass", "comparing", "finished", "cancelled"] }
        active: { type: boolean, description: "The import has not ended, and the bucket rejects clients' writes." }
        follow_emptied: { type: boolean, description: "Finishing accepts any number of deletes." }
        started_ms: { type: integer }
        updated_ms: { type: integer }
        percent: { type: number, description: "Of the current pass. Absent until the source is counted." }
        pass_started_ms: { type: integer }
        pass: { $ref: "#/components/schemas/ImportPass" }
        last_pass: { $ref: "#/components/schemas/ImportPass", description: "The last complete pass." }
        last_pass_started_ms: { type: integer }
        caught_up_ms: { type: integer, description: "Older writes are imported or skipped. 0 if none are." }
        source_versions: { type: integer, minimum: 0 }
        source_bytes: { type: integer, minimum: 0 }
        stored_versions: { type: integer, minimum: 0, description: "In the bucket now. Only in lists." }
        stored_bytes: { type: integer, minimum: 0 }
        versions_copied: { type: integer, minimum: 0 }
        versions_removed: { type: integer, minimum: 0 }
        bytes_copied: { type: integer, minimum: 0 }
        bytes_per_second: { type: integer, minimum: 0, description: "Read from the source in the last seconds." }
        problems: { type: array, items: { $ref: "#/components/schemas/ImportDifference" }, description: "The first skipped or failed versions of a pass." }
        error: { type: string, description: "Why the pass cannot continue. It is retried." }
        pending_finish_id: { type: integer, minimum: 0, description: "Of a finish request that has not ended; else 0." }
        finish_id: { type: integer, minimum: 0, description: "Of the last finish request that has ended." }
        finish_error: { type: string, description: "Why that request could not compare both sides." }
        difference_count: { type: integer, minimum: 0, description: "Of the last comparison." }
        difference_pages: { type: integer, minimum: 0 }
        accepted_settings: { type: integer, minimum: 0, description: "Differences that `accept_lost_settings` has accepted." }
        deleted_versions: { type: integer, minimum: 0, description: "Deleted at the source, and still here." }
        deleted_bytes: { type: integer, minimum: 0 }
        hidden_objects: { type: integer, minimum: 0, description: "Behind delete markers that are newer than the import." }
        bytes_removed: { type: integer, minimum: 0 }
        deletes_need_consent: { type: boolean, description: "Finishing needs `accept_deletes` or `keep_deleted`." }
        finish_lacked_consent: { type: boolean, description: "The last finish request needed one of them." }
        removal_pending: { type: boolean, description: "A request to accept the deletes has not ended." }
        removal_error: { type: string, description: "Why the last such request did not remove all versions." }
        all_buckets: { type: boolean, description: "It is part of an import of the whole source." }
    BucketList:
      type: object
      required: [buckets]
      properties:
        buckets: { type: array, items: { $ref: "#/components/schemas/Bucket" }, description: "Sorted by name." }
    BucketLoss:
      type: object
      required: [bucket, events, rules_removed]
      properties:
        bucket: { type: string }
        events: { type: integer, minimum: 0 }
        rules_removed: { type: boolean }
        key: { type: string, description: "Of the event, if only the oldest was discarded." }
    BucketNotifications:
      type: object
      description: "Contains no addresses."
      required: [targets, subscriptions]
      properties:
        targets: { type: array, items: { $ref: "#/components/schemas/TargetName" }, description: "Those that the caller may use in the bucket's rules." }
        subscriptions: { type: array, items: { $ref: "#/components/schemas/Subscription" } }
    BucketReplication:
      type: object
      required: [time_ms, usable_arns, destinations, objects, free_arns]
      properties:
        time_ms: { type: integer, description: "Since 1970." }
        usable_arns: { type: array, items: { type: string }, description: "The destinations that the caller may use in rules. A final `*` stands for any characters." }
        destinations: { type: array, items: { $ref: "#/components/schemas/ReplicationDestination" } }
        objects: { type: array, items: { $ref: "#/components/schemas/UnreplicatedObject" }, description: "At most 1,000 of each state and destination." }
        free_arns: { type: array, items: { type: string }, description: "The `usable_arns` without those whose only bucket receives the replicas of another bucket." }
    BucketRules:
      type: object
      description: "By id."
      required: [lifecycle, notifications, replication]
      properties:
        lifecycle: { type: object, additionalProperties: { $ref: "#/components/schemas/LifecycleRule" } }
        notifications: { type: object, additionalProperties: { $ref: "#/components/schemas/NotificationRule" } }
        replication: { type: object, additionalProperties: { $ref: "#/components/schemas/ReplicationRule" } }
        cors: { type: array, items: { $ref: "#/components/schemas/CorsRule" } }
    BucketSettings:
      type: object
      description: "A field that is present replaces the stored value."
      additionalProperties: false
      properties:
        is_public: { type: boolean, description: "Whether everyone may read the objects." }
        policy: { type: string, description: "The bucket policy; empty removes it." }
        notifications: { type: object, additionalProperties: { $ref: "#/components/schemas/NotificationRule" }, description: "All rules, by id." }
        keep_changes: { type: string, description: "Such as 7d, or `off`." }
        backlog_limit: { type: string, description: "Such as 1GiB, or `default`." }
        when_full: { type: string, enum: ["drop", "refuse"] }
        versioning: { type: boolean, description: "False suspends it, if it was enabled." }
        object_lock: { type: boolean, description: "Enables versioning, and cannot be undone." }
        default_retention: { type: string, description: "Such as governance:30d, or `none`." }
        lifecycle: { type: object, additionalProperties: { $ref: "#/components/schemas/LifecycleRule" }, description: "By id. Other rules are disabled." }
        replication: { type: object, additionalProperties: { $ref: "#/components/schemas/ReplicationRule" }, description: "By id. Other rules are kept." }
        pool: { type: string, description: "Of new objects." }
        rs: { type: string, description: "Of new objects, such as 4+2." }
        force: { type: boolean, description: "Accepts a pool that tolerates fewer node failures." }
        public_folders: { type: array, items: { type: string }, description: "The folders that everyone may read, such as images/. `*` is the whole bucket." }
        cors: { type: array, items: { $ref: "#/components/schemas/CorsRule" }, description: "All rules." }
        quota: { type: string, description: "Such as 10GiB, or `none`." }
        compression: { type: string, enum: ["default", "none", "lz4", "snappy", "zstd"] }
        keep_deleted: { type: string, description: "The period of the trash, such as 7d, or `off`." }
    Capacity:
      type: object
      description: "Of the nodes that are up and store data. Drives on one file system count its free space once."
      required: [raw_bytes, raw_used_bytes, usable_bytes, usable_free_bytes]
      properties:
        raw_bytes: { type: integer, minimum: 0 }
        raw_used_bytes: { type: integer, minimum: 0 }
        usable_bytes: { type: integer, minimum: 0, description: "An estimate of `raw_bytes` without parity and reserved space, with the default scheme." }
        usable_free_bytes: { type: integer, minimum: 0, description: "With ideal placement on equal nodes." }
        writable_bytes: { type: integer, minimum: 0, description: "The size of the objects that can still be written, given the ring, the zones and the free space of each node. For a cluster with pools, the sum of those in use. Absent without a quorum." }
        stranded_bytes: { type: integer, minimum: 0, description: "The size of the objects that would fit into the space that then remains free." }
        reclaimable_bytes: { type: integer, minimum: 0, description: "Raw space that compaction frees when writes need it. It counts as writable." }
        limiting_node: { type: string, description: "The node that fills first. A cluster with pools has one for each pool instead." }
        balancing_gain_bytes: { type: integer, minimum: 0, description: "How much more the nodes would store with balancing. Absent if it is enabled or gains nothing." }
        pinned_nodes: { type: array, items: { type: string }, description: "The nodes whose weights balancing does not change. Absent if there are none." }
        daily_growth_bytes: { type: integer, minimum: 0, description: "By how much the drives have filled each day, over the last 2 to 7 days, including parity. Absent with less history, and while a node is down. 0 if the free space has not fallen." }
        full_in_seconds: { type: integer, minimum: 0, description: "When `writable_bytes` runs out at that rate. For a cluster with pools, both fields are those of the pool that fills first. Absent if that is 90 days or more away, or has already happened." }
    CertificateList:
      type: object
      required: [revoked, nodes]
      properties:
        revoked: { type: array, items: { $ref: "#/components/schemas/RevokedCertificate" }, description: "Sorted by serial number." }
        nodes: { type: array, items: { $ref: "#/components/schemas/NodeCertificates" } }
    ChangeBucketRule:
      type: object
      description: "Has either `lifecycle` or `replication`. The verb `set` changes only the fields that are present."
      additionalProperties: false
      required: [id]
      properties:
        id: { type: string }
        lifecycle: { $ref: "#/components/schemas/LifecycleRule" }
        replication: { $ref: "#/components/schemas/ReplicationRule" }
        force: { type: boolean, description: "Stores a replication rule without testing its destination." }
    ChangeNode:
      type: object
      properties:
        dry_run: { type: boolean, description: "Return the plan and change nothing." }
        force: { type: boolean, description: "Proceed even if writes stop or nodes become too full." }
        lose_data: { type: boolean, description: "Remove a dead node even if chunks become unreadable." }
        dead: { type: boolean, description: "For remove and replace: the node has failed permanently." }
        with: { type: string, description: "For replace: the new node." }
    ChangeReplication:
      type: object
      additionalProperties: false
      properties:
        target: { type: string, description: "Default: all." }
        destination_bucket: { type: string, description: "Default: all." }
        overwrite: { type: boolean, description: "For resume: accepts a destination that has other data." }
        key: { type: string, description: "For retry: queues the current version of this key." }
        all: { type: boolean, description: "For retry: also queues all replicated keys again." }
        keep_extra: { type: boolean, description: "For retry: ends the warning about extra replicas after a promotion." }
    ChangedBucketRules:
      type: object
      required: [lifecycle, notifications, replication]
      properties:
        lifecycle: { type: object, additionalProperties: { $ref: "#/components/schemas/LifecycleRule" } }
        notifications: { type: object, additionalProperties: { $ref: "#/components/schemas/NotificationRule" } }
        replication: { type: object, additionalProperties: { $ref: "#/components/schemas/ReplicationRule" } }
        cors: { type: array, items: { $ref: "#/components/schemas/CorsRule" } }
        warnings: { type: array, items: { type: string }, description: "From the test of a destination." }
    ChangedKey:
      type: object
      required: [access_key_id, enabled, created_ms, secret_changed_ms, description, other_keys]
      properties:
        access_key_id: { type: string }
        enabled: { type: boolean }
        created_ms: { type: integer, description: "Since 1970; 0 if unknown." }
        secret_changed_ms: { type: integer }
        description: { type: string }
        account: { type: string, description: "The account's name. This and the following fields describe listed and new keys." }
        user: { type: string, description: "Absent for a key of the root user." }
        expires_ms: { type: integer }
        has_policy: { type: boolean, description: "Whether a key policy limits the owner's permissions." }
        standby: { type: boolean, description: "True for a standby key, which reads all secrets." }
        copied: { type: boolean, description: "True for a key of the standby's source, until the promotion." }
        created_by: { type: string, description: "An ARN, or the holder of a certificate." }
        derived_from: { type: array, items: { type: string }, description: "The ids of the keys, users, roles and providers that led to its creation." }
        policy: { type: string, description: "The key policy, if `has_policy` is true." }
        owner_disabled: { type: boolean, description: "True if its user or account is disabled, or its user must sign in again." }
        last_used_ms: { type: integer, description: "The last authenticated request, since 1970. Only in lists, and absent if none is recorded. Requests to other nodes are included up to an hour late." }
        user_generated: { type: boolean, description: "True if `user` was generated for a key." }
        access: { $ref: "#/components/schemas/KeyAccess", description: "Only in lists and after a change of permissions. Absent if it was not determined in time." }
        other_keys: { type: array, items: { $ref: "#/components/schemas/Key" }, description: "The other keys of its generated user, if the change applies to that user." }
    ChangedReplication:
      type: object
      required: [destinations]
      properties:
        destinations: { type: array, items: { $ref: "#/components/schemas/ReplicationDestination" } }
    ChunkPlacement:
      type: object
      required: [index, part, offset, size_bytes, rs, shards_to_spare, shards]
      properties:
        index: { type: integer, minimum: 0, description: "Counted over all parts." }
        part: { type: integer, minimum: 0, description: "0 unless the object is from a multipart upload." }
        offset: { type: integer, minimum: 0 }
        size_bytes: { type: integer, minimum: 0 }
        rs: { type: string, description: "DATA+PARITY, such as 2+1." }
        shards_to_spare: { type: integer, description: "Negative if the chunk is unreadable now." }
        shards: { type: array, items: { $ref: "#/components/schemas/ShardPlacement" } }
    Cluster:
      type: object
      required: [admin, compression, sweep, inline_max_bytes, write_epoch, commit_epochs, garbage_epochs, feature_level, new_buckets, minio_clients, list_own_buckets, rebuild_after_seconds, drive_bytes_per_second, bulk_transport, encryption, degraded_writes, minio_profile, balancing, strict_zones, expire_uploads_seconds, keep_deleted_seconds]
      properties:
        name: { type: string, description: "Shown in the console." }
        admin: { type: string, enum: ["operators", "nodes"], description: "Whose certificates may administer; `nodes` includes operators." }
        compression: { type: string, enum: ["none", "lz4", "snappy", "zstd"], description: "The default for buckets." }
        sweep: { type: boolean, description: "Whether orphaned shards are deleted." }
        inline_max_bytes: { type: integer, minimum: 0, description: "Objects up to this size are stored in the metadata." }
        write_epoch: { type: integer, minimum: 0 }
        commit_epochs: { type: integer, minimum: 0, description: "A commit that is this many write epochs old is rejected." }
        garbage_epochs: { type: integer, minimum: 0, description: "How long garbage is kept for readers." }
        feature_level: { type: integer, minimum: 0 }
        new_buckets: { type: string, enum: ["private", "open"], description: "Open buckets start with ACLs enabled and no public access block." }
        minio_clients: { type: boolean, description: "Whether AssumeRole and ListBuckets follow MinIO's rules." }
        list_own_buckets: { type: boolean, description: "Whether ListBuckets shows a limited key its buckets." }
        rebuild_after_seconds: { type: integer, minimum: 0, description: "How long a node is down before its shards are rebuilt on other nodes; 0 is never." }
        drive_bytes_per_second: { type: integer, minimum: 0, description: "The speed that repair and rebalance assume." }
        bulk_transport: { type: string, enum: ["quic", "tcp", "tcp-unencrypted"], description: "For shard data between nodes." }
        encryption: { type: boolean, description: "Whether new objects are encrypted in all buckets." }
        degraded_writes: { type: string, enum: ["protect", "allow", "reject"], description: "What a write does if only K nodes can store it." }
        minio_profile: { type: boolean, description: "Whether S3 requests follow MinIO's rules. Includes minio_clients." }
        balancing: { type: boolean, description: "Whether node weights are fitted to capacity automatically." }
        strict_zones: { type: boolean, description: "Whether a full zone rejects uploads." }
        expire_uploads_seconds: { type: integer, minimum: 0, description: "How long after its last part an incomplete upload is aborted; 0 is never." }
        keep_deleted_seconds: { type: integer, minimum: 0, description: "The period of the trash of new buckets; 0 is off." }
        upgrade: { type: string, enum: ["auto", "now", "hold"], description: "`now` is pending until the next rise of the feature level." }
    CompareApplyFile:
      type: object
      additionalProperties: false
      properties:
        buckets: { type: array, items: { type: string }, description: "Leaves out the file's other buckets." }
    CompletedScrub:
      type: object
      required: [age_seconds, findings]
      properties:
        age_seconds: { type: integer, minimum: 0, description: "Since its end." }
        findings: { type: integer, minimum: 0 }
    ConfigureTrash:
      type: object
      additionalProperties: false
      required: [keep_deleted]
      properties:
        keep_deleted: { type: string, description: "Such as 7d, or `off`. Versions that are already kept retain their deadlines." }
    ConfirmExport:
      type: object
      additionalProperties: false
      required: [key_ids]
      properties:
        key_ids: { type: array, items: { type: string }, description: "From the export." }
    ConfirmSecret:
      type: object
      additionalProperties: false
      required: [public_key]
      properties:
        public_key: { type: string, description: "Derived from the secret, which is never sent." }
        expected: { type: string, description: "The current public key, if there is one." }
        ca: { type: string, description: "The wrapped CA, if the server cannot read its key." }
        force: { type: boolean, description: "Proceed even if only the previous secret restores some keys." }
        local_file: { type: string, description: "The file, if the secret was read from a disk of the node. The drives then stay as they are." }
        saved: { type: boolean, description: "The secret came from elsewhere. Needed only after a confirmation with `local_file`." }
        decrypt_node: { type: string, description: "The responding node, if it may store plaintext keys next to its configuration." }
    ConfirmedTime:
      type: object
      required: [safe_time_ms]
      properties:
        safe_time_ms: { type: integer }
    ConvertGrants:
      type: object
      description: "Specify exactly one of: the policy, grants, and `standby`."
      additionalProperties: false
      properties:
        policy: { type: string }
        read: { type: array, items: { type: string }, description: "Each entry is `*`, BUCKET or BUCKET/PREFIX. All are empty if no options generate the policy." }
        write: { type: array, items: { type: string } }
        read_write: { type: array, items: { type: string } }
        replicate: { type: array, items: { type: string } }
        standby: { type: boolean, description: "Requests the policy of a root key for a standby." }
    CopyKey:
      type: object
      description: "An absent field has the value of the original. The new key has the same owner, except that another policy for a key of a generated or root user gets a new generated user."
      additionalProperties: false
      properties:
        description: { type: string }
        policy: { type: string, description: "Empty is no limit." }
        expires_ms: { type: integer, description: "Since 1970; 0 is never." }
    CopyRestored:
      type: object
      description: "The fields of a restore, except for `new_name`. Pass a time, not a duration."
      additionalProperties: false
      required: [to_bucket]
      properties:
        at: { type: string, description: "Restore the state at this time. ISO 8601 with a time zone, such as 2026-01-31T12:00:00Z; the form 2026-01-31 12:00:00 UTC; or a duration before now, such as 90m." }
        prefix: { type: string, description: "Empty for all keys." }
        deleted_since: { type: string, description: "Instead of `at`: restore the objects that were deleted since this time, and change no other." }
        key: { type: string, description: "Instead of a prefix. Without a time or an id: the version that was deleted or overwritten last, unless a restore has already returned the present one." }
        id: { type: integer, minimum: 0, description: "The version of `key` with this id in the trash." }
        new_name: { type: string, description: "For a deleted bucket." }
        force: { type: boolean, description: "Accept a time before the trash begins." }
        to_bucket: { type: string, description: "Its keys that have an object are skipped." }
        into: { type: string, description: "A prefix for the keys of the copies." }
        next_token: { type: string, description: "Of the previous response." }
    CorsRule:
      type: object
      additionalProperties: false
      required: [origins, methods]
      properties:
        origins: { type: array, items: { type: string }, description: "Such as https://app.example.com, or `*`." }
        methods: { type: array, items: { type: string } }
        headers: { type: array, items: { type: string }, description: "That requests may have." }
        expose_headers: { type: array, items: { type: string } }
        max_age_seconds: { type: integer, minimum: 0 }
    CreateAccount:
      type: object
      additionalProperties: false
      required: [name]
      properties:
        name: { type: string }
        id: { type: string, description: "12 digits; random by default." }
    CreateKey:
      type: object
      description: "Without `user` and `root`, the owner is a new user `key-ID` with the S3 permissions of `policy`, or else with all of them."
      additionalProperties: false
      properties:
        description: { type: string, description: "At most 256 bytes." }
        account: { type: string, description: "A name or id; the first account by default." }
        user: { type: string }
        root: { type: boolean }
        policy: { type: string, description: "A document that limits the owner's permissions." }
        expires_ms: { type: integer, description: "Since 1970; 0 is never." }
    CreateMasterKey:
      type: object
      additionalProperties: false
      required: [name]
      properties:
        name: { type: string, description: "SSE-S3 uses the key `default`." }
        provider: { type: string, enum: ["keyring", "vault", "environment"], description: "By default, Vault is used if it is configured." }
        vault_key: { type: string, description: "An existing transit key." }
    CreateShareLink:
      type: object
      additionalProperties: false
      required: [bucket, key, seconds]
      properties:
        bucket: { type: string }
        key: { type: string }
        version_id: { type: string }
        seconds: { type: integer, minimum: 0 }
    CreateUserKey:
      type: object
      additionalProperties: false
      properties:
        description: { type: string, description: "At most 256 bytes." }
        policy: { type: string, description: "A document that limits the user's permissions." }
        expires_ms: { type: integer, description: "Since 1970; 0 is never." }
    DamagedChunk:
      type: object
      required: [object_id, chunk, shards_good, shards_needed, part, chunk_in_part]
      properties:
        object_id: { type: string }
        bucket: { type: string, description: "Absent for parts of uploads, and until the search finds the object. Each request continues the search." }
        key: { type: string }
        version_id: { type: string, description: "Absent if the bucket was never versioned." }
        chunk: { type: integer, minimum: 0, description: "Combines `part` and `chunk_in_part`." }
        shards_good: { type: integer, minimum: 0 }
        shards_needed: { type: integer, minimum: 0 }
        part: { type: integer, minimum: 0, description: "0 unless the object is from a multipart upload." }
        chunk_in_part: { type: integer, minimum: 0 }
    DefaultRetention:
      type: object
      required: [mode, days, years]
      properties:
        mode: { type: string, enum: ["GOVERNANCE", "COMPLIANCE"] }
        days: { type: integer, minimum: 0 }
        years: { type: integer, minimum: 0 }
    DeliveryState:
      type: object
      description: "Of one subscription, or of several together."
      required: [pending, oldest_age_ms, delivered, rejected, lost]
      properties:
        pending: { type: integer, minimum: 0, description: "Events that await an acknowledgement." }
        oldest_age_ms: { type: integer, minimum: 0, description: "Of the pending events." }
        delivered: { type: integer, minimum: 0 }
        rejected: { type: integer, minimum: 0, description: "Skipped, because the target rejected them permanently." }
        lost: { type: integer, minimum: 0, description: "Dropped from a full backlog, or discarded by an operator." }
        last_gap_ms: { type: integer, description: "The last rejection or loss, since 1970." }
        last_error: { type: string, description: "Absent while deliveries succeed." }
        failing_since_ms: { type: integer, description: "Since 1970." }
    DirectorySummary:
      type: object
      required: [node, endpoint, notes, omitted]
      properties:
        node: { type: string }
        endpoint: { type: string, description: "The name of the source in the list of imports." }
        notes: { type: array, items: { type: string }, description: "What loses nothing, such as a missing drive." }
        omitted: { type: array, items: { type: string }, description: "Why entries outside of all buckets are not imported." }
    DiscardEvents:
      type: object
      additionalProperties: false
      properties:
        bucket: { type: string, description: "Default: all buckets." }
        oldest: { type: boolean, description: "Discards only the oldest event." }
        rules: { type: boolean, description: "Also removes the rules that name the target." }
        force: { type: boolean, description: "Without it, a 409 response describes the loss." }
    DiscardedEvents:
      type: object
      required: [buckets]
      properties:
        buckets: { type: array, items: { $ref: "#/components/schemas/BucketLoss" } }
    DiskUse:
      type: object
      description: "The file system of a drive, or those of a node's drives. For a drive with a configured capacity, only that capacity and the shard files."
      required: [size_bytes, stored_bytes, other_bytes]
      properties:
        size_bytes: { type: integer, minimum: 0 }
        stored_bytes: { type: integer, minimum: 0, description: "Its shard files and metadata, including inline objects." }
        other_bytes: { type: integer, minimum: 0, description: "All else, including drives that are not counted." }
    DomainTolerance:
      type: object
      required: [count, limit, except]
      properties:
        count: { type: integer, minimum: 0, description: "How many more may fail, whichever they are." }
        limit: { type: string, description: "What allows no more, such as chunks, queued_chunk, voters, metadata_copies, key or unverified." }
        except: { type: array, items: { $ref: "#/components/schemas/ExceptedDrive" }, description: "These stop their node, and must not fail." }
    DownloadCheck:
      type: object
      required: [objects, checked, unreadable]
      properties:
        objects: { type: integer, minimum: 0 }
        checked: { type: integer, minimum: 0, description: "The check stops after a few seconds, or 100 unreadable objects." }
        unreadable: { type: array, items: { $ref: "#/components/schemas/UnreadableObject" } }
    DrainStatus:
      type: object
      required: [state]
      properties:
        state: { type: string, enum: ["running", "paused", "failed", "stopped", "done"], description: "`stopped`: the node still has data, and no job moves it. `done`: the node has no data that is needed, and can be removed." }
        job: { type: integer, minimum: 0, description: "Absent if the drain is stopped or done." }
    Drive:
      type: object
      required: [place, id, state, problem, given_up, leaving, obstacle, live_bytes, used_bytes, reclaimable_bytes, capacity_bytes]
      properties:
        place: { type: string, description: "The path in the configuration." }
        id: { type: string }
        state: { type: string, enum: ["ok", "near_full", "full", "failed", "rebuilding"] }
        problem: { type: string, description: "Why the drive failed." }
        given_up: { type: boolean, description: "Its shards are being rebuilt elsewhere." }
        leaving: { type: boolean, description: "Its shards are moving to the other drives." }
        obstacle: { type: string, description: "Why a leaving drive makes no progress." }
        live_bytes: { type: integer, minimum: 0 }
        used_bytes: { type: integer, minimum: 0 }
        reclaimable_bytes: { type: integer, minimum: 0, description: "Used space that compaction frees when writes need it." }
        capacity_bytes: { type: integer, minimum: 0 }
        removal_error: { type: string, description: "Why its removal has not finished." }
        scrub: { $ref: "#/components/schemas/Scrub", description: "Absent while the drive is offline." }
        journal_wait: { type: string, description: "Why the metadata journal still needs it." }
        pool: { type: string, description: "Absent if all drives of the node are in the default pool." }
        repair_wait: { type: string, description: "Present while damaged shards delay its removal." }
    DriveList:
      type: object
      required: [drives]
      properties:
        drives: { type: array, items: { $ref: "#/components/schemas/Drive" } }
        changed: { type: string, description: "The place of the drive that the request specified." }
    DrivePath:
      type: object
      additionalProperties: false
      required: [path]
      properties:
        path: { type: string, description: "The place or the absolute path of a drive." }
    DriveScrub:
      type: object
      required: [node, place]
      properties:
        node: { type: string }
        place: { type: string, description: "The path in the configuration." }
        scrub: { $ref: "#/components/schemas/Scrub", description: "Absent if the drive is offline." }
    DriveStatus:
      type: object
      required: [id, place, state, reconciled, capacity_bytes, used_bytes, live_bytes, reclaimable_bytes, damage_count, error_count, given_up, leaving]
      properties:
        id: { type: string }
        place: { type: string, description: "The path in the configuration." }
        state: { type: string, enum: ["ok", "near_full", "full", "failed", "rebuilding"] }
        reconciled: { type: boolean, description: "False while a new or failed drive may be missing shards." }
        capacity_bytes: { type: integer, minimum: 0, description: "The shard files and the space that is available to them." }
        used_bytes: { type: integer, minimum: 0, description: "By shard files." }
        live_bytes: { type: integer, minimum: 0 }
        reclaimable_bytes: { type: integer, minimum: 0, description: "Used space that compaction frees when writes need it." }
        damage_count: { type: integer, minimum: 0 }
        error_count: { type: integer, minimum: 0, description: "I/O errors since the node started." }
        given_up: { type: boolean, description: "The drive failed, and its shards are rebuilt elsewhere." }
        leaving: { type: boolean, description: "Its shards are moving to the other drives." }
        rebuilt_per_cent: { type: integer, minimum: 0, description: "The progress of an index rebuild." }
        problem: { type: string }
        pool: { type: string, description: "Absent in a cluster without pools." }
        disk: { $ref: "#/components/schemas/DiskUse", description: "Absent if the drive was not measured." }
    EmptyBucket:
      type: object
      additionalProperties: false
      required: [created_ms]
      properties:
        created_ms: { type: integer, description: "As the bucket reports it, so that a later bucket of the same name is not emptied." }
    Entity:
      type: object
      description: "A user, group, role or managed policy."
      required: [name, arn, created_ms]
      properties:
        name: { type: string }
        arn: { type: string }
        created_ms: { type: integer }
        disabled: { type: boolean, description: "True for a disabled user." }
        person: { $ref: "#/components/schemas/Person", description: "Of a user that single sign-on has created." }
        sso_group: { type: string }
        generated_for: { type: string, description: "Only for a user that was generated for a key: the description of its newest key that has one." }
    EntityDetails:
      type: object
      description: "Fields that do not apply to the kind of entity are empty."
      required: [name, arn, created_ms, policies, inline_policies, boundary, groups, keys, used_by, requests_per_second, bytes_per_second, document, key_policies]
      properties:
        name: { type: string }
        arn: { type: string }
        created_ms: { type: integer }
        disabled: { type: boolean, description: "True for a disabled user." }
        person: { $ref: "#/components/schemas/Person", description: "Of a user that single sign-on has created." }
        sso_group: { type: string }
        generated_for: { type: string, description: "Only for a user that was generated for a key: the description of its newest key that has one." }
        policies: { type: array, items: { type: string }, description: "The attached managed policies." }
        inline_policies: { type: object, additionalProperties: { type: string }, description: "Documents by name." }
        boundary: { type: string, description: "The managed policy that limits the permissions." }
        groups: { type: array, items: { type: string } }
        keys: { type: array, items: { type: string } }
        used_by: { type: array, items: { type: string }, description: "KIND/NAME of a group's members or a policy's holders." }
        requests_per_second: { type: integer, minimum: 0 }
        bytes_per_second: { type: integer, minimum: 0 }
        document: { type: string, description: "A managed policy's default version, or a role's trust policy." }
        key_policies: { type: object, additionalProperties: { type: string }, description: "The documents that limit a user's keys, by key id." }
        id: { type: string, description: "Unique, and never reused." }
        named_by_buckets: { type: array, items: { type: string }, description: "The account's buckets whose policy names the user. Absent if they were not read in time." }
    EntityList:
      type: object
      required: [entities]
      properties:
        entities: { type: array, items: { $ref: "#/components/schemas/Entity" } }
    EpochUse:
      type: object
      required: [epoch, chunks]
      properties:
        epoch: { type: integer, minimum: 0 }
        chunks: { type: integer, minimum: 0 }
    ErrorBody:
      type: object
      required: [error]
      properties:
        error: { type: string }
    ExceptedDrive:
      type: object
      required: [node, drive]
      properties:
        node: { type: string }
        drive: { type: string }
    Explain:
      type: object
      description: "Exactly one of `user`, `role`, `key` and `anonymous` selects the caller. With `draft_policy` and none of them, the caller is a user that has no other policy."
      additionalProperties: false
      required: [action, resource]
      properties:
        action: { type: string, description: "An S3 action, such as s3:GetObject." }
        resource: { type: string, description: "BUCKET, BUCKET/KEY, an S3 ARN, or `*` for the account." }
        user: { type: string }
        role: { type: string }
        key: { type: string }
        anonymous: { type: boolean }
        context: { type: array, items: { type: string }, description: "The request's condition keys, as KEY=VALUE." }
        draft_policy: { type: string, description: "An unsaved policy, added to the caller's." }
        draft_replaces: { type: string, description: "The caller's managed or inline policy that the draft replaces." }
        draft_bucket_policy: { type: string, description: "An unsaved replacement of the bucket policy." }
    Explanation:
      type: object
      required: [allowed, reason, missing_keys]
      properties:
        allowed: { type: boolean }
        reason: { type: string, description: "Names the deciding statement, if there is one." }
        missing_keys: { type: array, items: { type: string }, description: "Condition keys that were tested but had no value." }
        draft_line: { type: integer, minimum: 0, description: "Of the deciding statement, if a draft contains it." }
    FailingPath:
      type: object
      description: "Both nodes are running, but the first cannot reach the second."
      required: [from, to, problem]
      properties:
        from: { type: string }
        to: { type: string }
        problem: { type: string }
    FailingTask:
      type: object
      description: "A background task whose last run failed."
      required: [node, name, error]
      properties:
        node: { type: string }
        name: { type: string }
        error: { type: string }
    FileDifference:
      type: object
      description: "A declared resource that is not as the file says."
      required: [resource, text, details, is_revocation]
      properties:
        resource: { type: string, description: "Such as `bucket logs`." }
        text: { type: string, description: "Names the resource, its settings and the file." }
        details: { type: array, items: { type: string }, description: "What applying the complete file would change." }
        is_revocation: { type: boolean, description: "The key's secret is revoked, so no file restores it." }
    FileDifferences:
      type: object
      required: [differences]
      properties:
        differences: { type: array, items: { $ref: "#/components/schemas/FileDifference" }, description: "Empty if the node has no apply file." }
    FinishImport:
      type: object
      additionalProperties: false
      properties:
        verify: { type: string, enum: ["listing", "metadata", "bytes"] }
        force: { type: boolean, description: "Open the bucket even if there are differences." }
        dry_run: { type: boolean, description: "Compare, but do not open the bucket." }
        accept_deletes: { type: boolean, description: "Remove all versions that the source has deleted." }
        keep_deleted: { type: boolean, description: "Keep them." }
        accept_lost_settings: { type: boolean, description: "Accept differences of the kind `setting`." }
    FinishOidc:
      type: object
      additionalProperties: false
      required: [code, state]
      properties:
        code: { type: string }
        state: { type: string }
    Grantee:
      type: object
      description: "The lists have prefixes. The empty prefix is the entire bucket."
      required: [kind, name, list, read, write, remove]
      properties:
        kind: { type: string, enum: ["everyone", "group", "role", "user"] }
        name: { type: string }
        list: { type: array, items: { type: string } }
        read: { type: array, items: { type: string } }
        write: { type: array, items: { type: string } }
        remove: { type: array, items: { type: string } }
    Grantees:
      type: object
      required: [grantees, is_truncated]
      properties:
        grantees: { type: array, items: { $ref: "#/components/schemas/Grantee" } }
        is_truncated: { type: boolean, description: "After 1,000 entries or 5 s." }
    GroupMembers:
      type: object
      additionalProperties: false
      required: [users]
      properties:
        users: { type: array, items: { type: string } }
    GroupSettings:
      type: object
      description: "A field that is present replaces the stored value."
      additionalProperties: false
      properties:
        policy: { type: string, description: "The inline policy `permissions`; empty removes it." }
        policies: { type: array, items: { type: string }, description: "Names of managed policies." }
        sso_group: { type: string, description: "Only for a group: the provider's group whose people join it. Empty ends the mapping." }
    Heal:
      type: object
      required: [state, percent, chunks_done, chunks_left, chunks_waiting, chunks_unrepairable, bytes_done, bytes_left, bytes_per_second, limit_bytes_per_second, elapsed_seconds, by_redundancy, damaged, nodes, chunks_acknowledged, scans]
      properties:
        state: { type: string, enum: ["idle", "healing", "waiting", "paused", "unknown"], description: "`waiting`: the remaining chunks wait for nodes or are unrepairable. `unknown`: a leader has just been elected." }
        percent: { type: number, description: "Of the bytes, including those that running scans are expected to find." }
        chunks_done: { type: integer, minimum: 0 }
        chunks_left: { type: integer, minimum: 0 }
        chunks_waiting: { type: integer, minimum: 0, description: "Remaining chunks that wait for a node or a retry." }
        chunks_unrepairable: { type: integer, minimum: 0, description: "Remaining chunks with too few intact shards." }
        bytes_done: { type: integer, minimum: 0 }
        bytes_left: { type: integer, minimum: 0 }
        bytes_per_second: { type: integer, minimum: 0, description: "Over the last few seconds." }
        limit_bytes_per_second: { type: integer, minimum: 0, description: "0 is unlimited." }
        elapsed_seconds: { type: number }
        seconds_left: { type: number, description: "Absent while there is no progress." }
        by_redundancy: { type: array, items: { $ref: "#/components/schemas/RedundancyLevel" }, description: "The remaining chunks." }
        damaged: { type: array, items: { $ref: "#/components/schemas/DamagedChunk" }, description: "The first 100 unrepairable chunks." }
        nodes: { type: array, items: { $ref: "#/components/schemas/HealingNode" } }
        chunks_acknowledged: { type: integer, minimum: 0, description: "Unrepairable, and not counted in `chunks_left`." }
        scans: { type: array, items: { $ref: "#/components/schemas/ShardScan" } }
        next_step: { type: string, description: "For the unrepairable chunks, as in the status." }
    HealingNode:
      type: object
      required: [name, chunks_repaired, bytes_repaired, client_requests, client_requests_late]
      properties:
        name: { type: string }
        chunks_repaired: { type: integer, minimum: 0, description: "Since the process started." }
        bytes_repaired: { type: integer, minimum: 0 }
        client_requests: { type: integer, minimum: 0, description: "Data requests in flight or in the last second." }
        client_requests_late: { type: integer, minimum: 0 }
    Health:
      type: object
      required: [serving]
      properties:
        serving: { type: boolean }
    IamImportChange:
      type: object
      required: [detail, grants_less]
      properties:
        detail: { type: string }
        grants_less: { type: boolean, description: "A request that MinIO allowed may be denied." }
    IamImportItem:
      type: object
      description: "The result for one entry of the export."
      required: [kind, name, local_name, outcome, reason, incomplete, changes, document]
      properties:
        kind: { type: string, enum: ["policy", "group", "user", "access-key", "service-account", "mapping", "file"] }
        name: { type: string }
        local_name: { type: string, description: "Empty unless the name had to change." }
        outcome: { type: string, enum: ["created", "unchanged", "omitted", "conflict", "skipped"] }
        reason: { type: string, description: "Of a conflict or a skipped entry." }
        incomplete: { type: boolean, description: "A statement about S3 had no equivalent, or an expiry is unknown." }
        changes: { type: array, items: { $ref: "#/components/schemas/IamImportChange" } }
        document: { type: string, description: "The translated policy." }
    IamImportReport:
      type: object
      required: [dry_run, complete, items, notes]
      properties:
        dry_run: { type: boolean }
        complete: { type: boolean, description: "No entry is skipped, incomplete or in conflict." }
        items: { type: array, items: { $ref: "#/components/schemas/IamImportItem" } }
        notes: { type: array, items: { type: string } }
    ImportCheck:
      type: object
      required: [destination, errors, source_readable, minio, settings, imported_bytes, minio_profile]
      properties:
        destination: { type: string, enum: ["new", "empty", "importing", "unusable"] }
        errors: { type: array, items: { type: string }, description: "Why the import cannot start. Empty if it can." }
        source_readable: { type: boolean }
        minio: { type: boolean, description: "The source identifies itself as MinIO." }
        settings: { type: array, items: { $ref: "#/components/schemas/ImportSettingNote" } }
        quota_bytes: { type: integer, minimum: 0, description: "Of the local bucket." }
        source_quota_bytes: { type: integer, minimum: 0, description: "Applies when the import finishes." }
        imported_bytes: { type: integer, minimum: 0, description: "Copied so far, if the import is running." }
        minio_profile: { type: boolean, description: "This cluster has the MinIO profile." }
    ImportCounts:
      type: object
      required: [objects, versions, delete_markers, bytes, stored_bytes, skipped, failed, losses]
      properties:
        objects: { type: integer, minimum: 0, description: "Keys whose current version is not a delete marker." }
        versions: { type: integer, minimum: 0, description: "Current and noncurrent, without delete markers." }
        delete_markers: { type: integer, minimum: 0 }
        bytes: { type: integer, minimum: 0 }
        stored_bytes: { type: integer, minimum: 0, description: "An estimate with parity and metadata, without compression." }
        skipped: { type: integer, minimum: 0, description: "Versions that cannot be imported." }
        failed: { type: integer, minimum: 0, description: "Versions that could not be read." }
        losses: { type: integer, minimum: 0, description: "Versions that are imported without some attribute." }
    ImportDeletedVersion:
      type: object
      required: [key, version_id, bytes, delete_marker]
      properties:
        key: { type: string }
        version_id: { type: string }
        bytes: { type: integer, minimum: 0 }
        delete_marker: { type: boolean }
    ImportDeletesCursor:
      type: object
      description: "Empty for the first page."
      additionalProperties: false
      properties:
        key: { type: string }
        version_id: { type: string }
    ImportDeletesPage:
      type: object
      required: [deleted]
      properties:
        deleted: { type: array, items: { $ref: "#/components/schemas/ImportDeletedVersion" }, description: "Can be empty before the last page." }
        next: { $ref: "#/components/schemas/ImportDeletesCursor", description: "Absent on the last page." }
    ImportDifference:
      type: object
      description: "Something that is not imported as it is at the source."
      required: [bucket, kind, key, version_id, detail]
      properties:
        bucket: { type: string }
        kind: { type: string, enum: ["skipped", "failed", "changed", "content", "setting", "loss"] }
        key: { type: string, description: "The object key, or the name of the bucket setting." }
        version_id: { type: string }
        detail: { type: string }
    ImportDifferences:
      type: object
      required: [differences]
      properties:
        differences: { type: array, items: { $ref: "#/components/schemas/ImportDifference" } }
    ImportDirectories:
      type: object
      description: "MinIO's drives, or one directory whose subdirectories become buckets."
      additionalProperties: false
      required: [paths]
      properties:
        paths: { type: array, items: { type: string }, description: "Absolute paths on the node." }
        node: { type: string, description: "Its name. Empty for the node that receives the request." }
    ImportIam:
      type: object
      additionalProperties: false
      properties:
        archive: { type: string, description: "The ZIP archive of `mc admin cluster iam export`, in base64; at most 8 MiB before." }
        root_user: { type: string, description: "MinIO's root user. Without it, its service accounts are skipped." }
        dry_run: { type: boolean, description: "Report the result without changing anything." }
        directories: { $ref: "#/components/schemas/ImportDirectories", description: "MinIO's drives, instead of `archive`." }
        restore: { type: array, items: { type: string }, description: "Users and keys to import although they were removed from this cluster, by their names in MinIO." }
    ImportKey:
      type: object
      additionalProperties: false
      required: [secret_access_key]
      properties:
        description: { type: string, description: "At most 256 bytes." }
        account: { type: string, description: "A name or id; the first account by default." }
        user: { type: string }
        root: { type: boolean }
        policy: { type: string, description: "A document that limits the owner's permissions." }
        expires_ms: { type: integer, description: "Since 1970; 0 is never." }
        secret_access_key: { type: string, description: "8 to 256 bytes." }
        enabled: { type: boolean }
    ImportKeyring:
      type: object
      additionalProperties: false
      required: [keyring]
      properties:
        keyring: { type: string, description: "An exported file, in Base64." }
    ImportLimits:
      type: object
      description: "Of all imports together. A request changes only the fields that it contains."
      properties:
        bytes_per_second: { type: integer, minimum: 0, description: "0 is unlimited." }
        requests_per_node: { type: integer, minimum: 0, description: "Concurrent requests, from 1 to 256." }
    ImportList:
      type: object
      required: [state, time_ms, limits, imports, supports_all_buckets]
      properties:
        state: { type: string, enum: ["idle", "running", "paused", "stopped"], description: "The job is stopped if it was cancelled or has failed." }
        time_ms: { type: integer, description: "The clock of the responding node." }
        limits: { $ref: "#/components/schemas/ImportLimits" }
        imports: { type: array, items: { $ref: "#/components/schemas/BucketImport" }, description: "By bucket, including those that have ended." }
        supports_all_buckets: { type: boolean, description: "A request to start an import may have `all_buckets`." }
    ImportPass:
      type: object
      description: "One pass over the source's listing."
      required: [versions, bytes, changes, skipped, failed, held]
      properties:
        versions: { type: integer, minimum: 0, description: "Listed, including delete markers." }
        bytes: { type: integer, minimum: 0 }
        changes: { type: integer, minimum: 0, description: "Versions copied." }
        skipped: { type: integer, minimum: 0, description: "Cannot be imported." }
        failed: { type: integer, minimum: 0, description: "The next pass retries them." }
        held: { type: integer, minimum: 0, description: "Of those: kept here by a leader of an older release. Otherwise 0." }
    ImportRequest:
      type: object
      additionalProperties: false
      required: [source, source_bucket, bucket]
      properties:
        source: { $ref: "#/components/schemas/ImportSource" }
        source_bucket: { type: string }
        bucket: { type: string, description: "The local name." }
        check_etags: { type: boolean, description: "Verify the data against ETags that are MD5 digests." }
        follow_emptied: { type: boolean, description: "Accept any number of deletes when finishing." }
        unlisted_keys: { type: array, items: { type: string }, description: "Readable at the source, but not in its listings." }
        all_buckets: { type: boolean, description: "It is part of an import of the whole source." }
    ImportScanPage:
      type: object
      required: [counts, findings]
      properties:
        counts: { $ref: "#/components/schemas/ImportCounts", description: "Of this page." }
        findings: { type: array, items: { $ref: "#/components/schemas/ImportDifference" } }
        next_token: { type: string, description: "Absent on the last page." }
        leftovers: { type: integer, minimum: 0, description: "Versions that most of MinIO's drives lack." }
    ImportScanRequest:
      type: object
      additionalProperties: false
      required: [source, source_bucket, bucket]
      properties:
        source: { $ref: "#/components/schemas/ImportSource" }
        source_bucket: { type: string }
        bucket: { type: string, description: "The local name." }
        quick: { type: boolean, description: "Read only the listing, and not the headers of each version." }
        token: { type: string, description: "The `next_token` of the previous page." }
    ImportSettingNote:
      type: object
      description: "A bucket setting that is translated, deferred or lost."
      required: [setting, detail, lost]
      properties:
        setting: { type: string }
        detail: { type: string }
        lost: { type: boolean }
    ImportSource:
      type: object
      description: "An S3 service and its credentials. No response contains the credentials."
      additionalProperties: false
      properties:
        endpoint: { type: string, description: "http(s)://HOST[:PORT]" }
        region: { type: string, description: "Empty to detect it." }
        access_key_id: { type: string, description: "Needed with an endpoint." }
        secret_access_key: { type: string, description: "Needed with an endpoint." }
        session_token: { type: string }
        ca_pem: { type: string, description: "Empty for the CAs of the nodes' operating system." }
        virtual_hosted: { type: boolean, description: "Address buckets as BUCKET.HOST." }
        directories: { $ref: "#/components/schemas/ImportDirectories", description: "Replaces all other fields. Only for imports." }
    ImportSpace:
      type: object
      required: [free_bytes, nodes_down]
      properties:
        free_bytes: { type: integer, minimum: 0, description: "On all drives, below the level at which they reject writes." }
        nodes_down: { type: array, items: { type: string }, description: "Each counts as much as the fullest running node." }
    IncomingBytes:
      type: object
      required: [bytes, room_bytes]
      properties:
        bytes: { type: integer, minimum: 0 }
        room_bytes: { type: integer, minimum: 0 }
    Job:
      type: object
      required: [id, kind, argument, state, worker, claims, started_ms, updated_ms, items_done, items_seen, items_total, bytes_done, bytes_total, errors, detail, percent, bytes_per_second]
      properties:
        id: { type: integer, minimum: 0 }
        kind: { type: string }
        argument: { type: string }
        state: { type: string, enum: ["running", "paused", "done", "failed", "cancelled"] }
        worker: { type: string, description: "The node that last claimed the job." }
        claims: { type: integer, minimum: 0 }
        started_ms: { type: integer }
        updated_ms: { type: integer }
        items_done: { type: integer, minimum: 0, description: "Items changed." }
        items_seen: { type: integer, minimum: 0, description: "Items scanned in this pass." }
        items_total: { type: integer, minimum: 0, description: "Items per pass; 0 if unknown." }
        bytes_done: { type: integer, minimum: 0 }
        bytes_total: { type: integer, minimum: 0 }
        errors: { type: integer, minimum: 0 }
        detail: { type: string }
        percent: { type: number }
        bytes_per_second: { type: number }
        seconds_left: { type: number }
        started_by: { type: string, description: "Such as `operator anna`. Absent for automatic jobs." }
        purpose: { type: string, description: "The node changes for which a rebalance runs, such as `drain n4, replace n2`. Only in the list." }
        running_seconds: { type: number, description: "Without the time in which it was paused or failed." }
    JobList:
      type: object
      required: [jobs]
      properties:
        jobs: { type: array, items: { $ref: "#/components/schemas/Job" }, description: "Active and recently finished jobs, sorted by id." }
        bytes_per_second: { type: string, description: "The rate limit, if one is set." }
    JoinNode:
      type: object
      required: [token, machine]
      properties:
        token: { type: string, description: "The id of the join token." }
        machine: { type: string, description: "32 random hexadecimal digits. The first machine joins and may repeat the request. Other machines, expired tokens and other tokens get 409." }
        done: { type: boolean, description: "Deletes the sealed identity and revokes the token's certificate." }
        drives_of: { type: string, description: "The id of a removed node whose drives and shards the machine takes over. 409 if that node was not removed." }
    JoinedNode:
      type: object
      required: [node, state]
      properties:
        node: { type: string }
        state: { type: string }
        drives_of: { type: string }
        identity: { type: string, description: "As registered." }
    JournalStatus:
      type: object
      description: "What `predastore meta restore --from-drives` would restore now."
      required: [index, lag_seconds, stored_bytes, encrypted]
      properties:
        recovery_point_ms: { type: integer, description: "The drives have every change up to this time, since 1970. Absent without a complete checkpoint." }
        index: { type: integer, minimum: 0, description: "The last log entry that a restore would reach." }
        lag_seconds: { type: integer, minimum: 0, description: "How long the oldest later change has waited." }
        checkpoint_ms: { type: integer, description: "The time of the newest checkpoint, since 1970." }
        stored_bytes: { type: integer, minimum: 0, description: "Of checkpoints and journal on all drives, including parity." }
        encrypted: { type: boolean, description: "A restore needs the default master key." }
    KeptVersion:
      type: object
      description: "Times are since 1970."
      required: [id, key, version_id, size_bytes, etag, deleted_ms, expires_ms]
      properties:
        id: { type: integer, minimum: 0, description: "Unique in its trash." }
        key: { type: string }
        version_id: { type: string }
        size_bytes: { type: integer, minimum: 0 }
        etag: { type: string }
        appeared_ms: { type: integer, description: "Absent if the version is older than the trash." }
        deleted_ms: { type: integer, description: "When it was deleted or overwritten." }
        expires_ms: { type: integer, description: "It is kept at least until then." }
    Key:
      type: object
      required: [access_key_id, enabled, created_ms, secret_changed_ms, description]
      properties:
        access_key_id: { type: string }
        enabled: { type: boolean }
        created_ms: { type: integer, description: "Since 1970; 0 if unknown." }
        secret_changed_ms: { type: integer }
        description: { type: string }
        account: { type: string, description: "The account's name. This and the following fields describe listed and new keys." }
        user: { type: string, description: "Absent for a key of the root user." }
        expires_ms: { type: integer }
        has_policy: { type: boolean, description: "Whether a key policy limits the owner's permissions." }
        standby: { type: boolean, description: "True for a standby key, which reads all secrets." }
        copied: { type: boolean, description: "True for a key of the standby's source, until the promotion." }
        created_by: { type: string, description: "An ARN, or the holder of a certificate." }
        derived_from: { type: array, items: { type: string }, description: "The ids of the keys, users, roles and providers that led to its creation." }
        policy: { type: string, description: "The key policy, if `has_policy` is true." }
        owner_disabled: { type: boolean, description: "True if its user or account is disabled, or its user must sign in again." }
        last_used_ms: { type: integer, description: "The last authenticated request, since 1970. Only in lists, and absent if none is recorded. Requests to other nodes are included up to an hour late." }
        user_generated: { type: boolean, description: "True if `user` was generated for a key." }
        access: { $ref: "#/components/schemas/KeyAccess", description: "Only in lists and after a change of permissions. Absent if it was not determined in time." }
    KeyAccess:
      type: object
      description: "What an enabled key may do according to its policy, its user's policies, groups and boundary, and the bucket policies that name its user. It omits what is public, and the roles that it may assume."
      required: [summary, scopes, has_custom_rules, may_administer, is_limited_by_user]
      properties:
        summary: { type: string, description: "Such as `read logs; read-write photos`, or `no access`." }
        scopes: { type: array, items: { $ref: "#/components/schemas/KeyScope" } }
        has_custom_rules: { type: boolean, description: "A Deny, a condition or a pattern such as `*.jpg` can allow more or less than `scopes`." }
        may_administer: { type: boolean, description: "Its policies allow an action outside S3." }
        is_limited_by_user: { type: boolean, description: "Its user lacks something that its key policy allows." }
    KeyChange:
      type: object
      required: [key, action, copied_bytes]
      properties:
        key: { type: string }
        action: { type: string, enum: ["copy", "undelete", "recover", "delete", "skip"], description: "`recover` moves a version out of the trash. A key is skipped if a wrong clock dated one of its versions in the future." }
        version_id: { type: string, description: "The version to restore, if it has an id." }
        copied_bytes: { type: integer, minimum: 0, description: "Without parity." }
    KeyList:
      type: object
      required: [keys]
      properties:
        keys: { type: array, items: { $ref: "#/components/schemas/Key" }, description: "Sorted by id." }
    KeyPermissions:
      type: object
      additionalProperties: false
      required: [policy]
      properties:
        policy: { type: string, description: "The JSON document." }
        if_policy: { type: string, description: "The request fails with 409 unless the key has this policy at the commit. Empty is no policy." }
        dry_run: { type: boolean, description: "Reports the result without storing it." }
    KeyScope:
      type: object
      description: "`bucket` and `objects` are names, or prefixes that end with `*`."
      required: [bucket, objects, can_list, can_read, can_upload, can_delete]
      properties:
        bucket: { type: string }
        objects: { type: string }
        can_list: { type: boolean }
        can_read: { type: boolean }
        can_upload: { type: boolean }
        can_delete: { type: boolean }
    KeyWithSecret:
      type: object
      required: [access_key_id, enabled, created_ms, secret_changed_ms, description, secret_access_key]
      properties:
        access_key_id: { type: string }
        enabled: { type: boolean }
        created_ms: { type: integer, description: "Since 1970; 0 if unknown." }
        secret_changed_ms: { type: integer }
        description: { type: string }
        account: { type: string, description: "The account's name. This and the following fields describe listed and new keys." }
        user: { type: string, description: "Absent for a key of the root user." }
        expires_ms: { type: integer }
        has_policy: { type: boolean, description: "Whether a key policy limits the owner's permissions." }
        standby: { type: boolean, description: "True for a standby key, which reads all secrets." }
        copied: { type: boolean, description: "True for a key of the standby's source, until the promotion." }
        created_by: { type: string, description: "An ARN, or the holder of a certificate." }
        derived_from: { type: array, items: { type: string }, description: "The ids of the keys, users, roles and providers that led to its creation." }
        policy: { type: string, description: "The key policy, if `has_policy` is true." }
        owner_disabled: { type: boolean, description: "True if its user or account is disabled, or its user must sign in again." }
        last_used_ms: { type: integer, description: "The last authenticated request, since 1970. Only in lists, and absent if none is recorded. Requests to other nodes are included up to an hour late." }
        user_generated: { type: boolean, description: "True if `user` was generated for a key." }
        access: { $ref: "#/components/schemas/KeyAccess", description: "Only in lists and after a change of permissions. Absent if it was not determined in time." }
        secret_access_key: { type: string, description: "No other response contains the secret." }
    KeyringExport:
      type: object
      required: [keyring, key_ids, missing_sealing_keys]
      properties:
        keyring: { type: string, description: "The file, in Base64. It contains the master keys in plaintext." }
        key_ids: { type: array, items: { type: string } }
        missing_sealing_keys: { type: array, items: { type: string }, description: "The ids of sealing keys that the file lacks, because no reachable node has them." }
    KeyringImport:
      type: object
      required: [added, present, retired]
      properties:
        added: { type: integer, minimum: 0 }
        present: { type: integer, minimum: 0, description: "Keys that the node already had." }
        retired: { type: integer, minimum: 0, description: "Keys that were skipped." }
    KmsNode:
      type: object
      required: [name, up, keyring, read_only, missing, not_stored]
      properties:
        name: { type: string }
        up: { type: boolean, description: "If false, the other fields are empty." }
        keyring: { type: string, description: "The path of the file." }
        read_only: { type: boolean }
        missing: { type: array, items: { type: string }, description: "Versions that the node lacks, as NAME:VERSION." }
        not_stored: { type: array, items: { type: string }, description: "Versions that it has in memory only." }
        vault: { type: string, description: "`ok`, or the last error. Absent if not configured." }
    KmsStatus:
      type: object
      required: [encryption, keys, nodes, rotations, warnings, recovery_secret]
      properties:
        encryption: { type: boolean, description: "Whether new objects are encrypted in all buckets." }
        keys: { type: array, items: { $ref: "#/components/schemas/MasterKey" } }
        nodes: { type: array, items: { $ref: "#/components/schemas/KmsNode" } }
        rotations: { type: array, items: { $ref: "#/components/schemas/Job" }, description: "Those that are running, paused or failed." }
        warnings: { type: array, items: { type: string } }
        exported_ms: { type: integer, description: "The last export of the keyring, since 1970." }
        recovery_secret: { type: string, description: "none, local (known only from a file on a node's own disk), or saved." }
    LastBackup:
      type: object
      description: "Zero or empty before the first backup."
      required: [made_ms, tried_ms, key, bytes, problem, scheduled_ms, ring_epoch]
      properties:
        made_ms: { type: integer, minimum: 0, description: "The time of the last successful backup." }
        tried_ms: { type: integer, minimum: 0 }
        key: { type: string }
        bytes: { type: integer, minimum: 0 }
        problem: { type: string, description: "Why the last attempt failed; empty if it succeeded." }
        scheduled_ms: { type: integer, minimum: 0, description: "When the schedule was set." }
        ring_epoch: { type: integer, minimum: 0, description: "At the last successful backup." }
    Lifecycle:
      type: object
      required: [state, day_seconds, safe_time_ms, totals, buckets, paused_buckets]
      properties:
        state: { type: string, enum: ["enabled", "paused", "paused-by-recovery"] }
        day_seconds: { type: integer }
        safe_time_ms: { type: integer, description: "Actions fall due by this time." }
        totals: { $ref: "#/components/schemas/LifecycleTotals" }
        buckets: { type: array, items: { $ref: "#/components/schemas/LifecycleBucket" }, description: "Those with enabled rules." }
        paused_buckets: { type: array, items: { type: string }, description: "Also those without enabled rules." }
    LifecycleAction:
      type: object
      required: [action, key, id, rule, due_ms, size_bytes]
      properties:
        action: { type: string, enum: ["expire", "remove-version", "remove-marker", "abort-upload", "transition"] }
        key: { type: string }
        id: { type: string, description: "Of the version or upload." }
        rule: { type: string }
        due_ms: { type: integer }
        size_bytes: { type: integer, minimum: 0 }
        storage_class: { type: string }
    LifecycleBucket:
      type: object
      required: [name, scanning, keys_due, paused]
      properties:
        name: { type: string }
        scanning: { type: boolean, description: "New rules are being applied to existing objects." }
        keys_due: { type: integer, minimum: 0, description: "An estimate." }
        next_due_ms: { type: integer, description: "Absent if no key is scheduled." }
        paused: { type: boolean, description: "The bucket itself, whatever the cluster's state." }
    LifecycleDay:
      type: object
      additionalProperties: false
      required: [seconds]
      properties:
        seconds: { type: integer, description: "86400 restores real days." }
    LifecycleDryRun:
      type: object
      additionalProperties: false
      required: [bucket]
      properties:
        bucket: { type: string }
        days_ahead: { type: integer, minimum: 0, description: "Evaluate the rules this many days from now." }
        include_disabled: { type: boolean, description: "Evaluate disabled rules as if they were enabled." }
        after: { type: string, description: "The `next_after` of the previous page." }
    LifecycleOverview:
      type: object
      required: [state, buckets, buckets_due]
      properties:
        state: { type: string, enum: ["enabled", "paused", "paused-by-recovery"] }
        buckets: { type: integer, minimum: 0, description: "Buckets with enabled rules." }
        buckets_due: { type: integer, minimum: 0, description: "Those that wait for the lifecycle job." }
    LifecyclePlan:
      type: object
      required: [time_ms, keys_examined, action_count, removed_bytes, actions]
      properties:
        time_ms: { type: integer, description: "The time at which the rules were evaluated." }
        keys_examined: { type: integer, minimum: 0 }
        action_count: { type: integer, minimum: 0, description: "Exceeds the list if a key has very many versions." }
        removed_bytes: { type: integer, minimum: 0, description: "Would be deleted: permanently, unless there is a trash." }
        actions: { type: array, items: { $ref: "#/components/schemas/LifecycleAction" } }
        next_after: { type: string, description: "Absent on the last page." }
        keep_deleted_seconds: { type: integer, minimum: 0, description: "Present if the bucket's trash keeps the deleted versions, for this long." }
    LifecycleRule:
      type: object
      description: "A rule needs at least one action. Without a prefix, tags or sizes, it applies to all objects."
      additionalProperties: false
      properties:
        enabled: { type: boolean, description: "True for a new rule." }
        prefix: { type: string }
        tags: { type: array, items: { type: string }, description: "Each is KEY=VALUE. All must match." }
        larger_than: { type: integer, minimum: 0, description: "In bytes." }
        smaller_than: { type: integer, minimum: 0, description: "In bytes." }
        transitions: { type: array, items: { type: string }, description: "Each is CLASS:DAYS or CLASS:YYYY-MM-DD." }
        expire_days: { type: integer, minimum: 0 }
        expire_date: { type: string, description: "YYYY-MM-DD." }
        expire_delete_markers: { type: boolean, description: "Those that are the only version of their key." }
        noncurrent_transitions: { type: array, items: { type: string }, description: "Each is CLASS:DAYS, or CLASS:DAYS:COUNT to spare the newest COUNT noncurrent versions." }
        noncurrent_expire_days: { type: integer, minimum: 0 }
        keep_noncurrent: { type: integer, minimum: 0, description: "The number of versions that do not expire." }
        abort_upload_days: { type: integer, minimum: 0 }
    LifecycleTotals:
      type: object
      description: "Totals since the cluster was created."
      required: [keys_examined, objects_expired, versions_removed, markers_removed, uploads_aborted, versions_transitioned, bytes_removed, bytes_transitioned, actions_skipped, transitions_failed]
      properties:
        keys_examined: { type: integer, minimum: 0 }
        objects_expired: { type: integer, minimum: 0, description: "Deleted, or hidden by a delete marker." }
        versions_removed: { type: integer, minimum: 0, description: "Noncurrent versions." }
        markers_removed: { type: integer, minimum: 0 }
        uploads_aborted: { type: integer, minimum: 0 }
        versions_transitioned: { type: integer, minimum: 0 }
        bytes_removed: { type: integer, minimum: 0 }
        bytes_transitioned: { type: integer, minimum: 0 }
        actions_skipped: { type: integer, minimum: 0, description: "The key changed after it was examined." }
        transitions_failed: { type: integer, minimum: 0 }
    ListLostObjects:
      type: object
      additionalProperties: false
      properties:
        cursor: { type: string, description: "From the previous page. Valid on every node, and after restarts." }
    LostObject:
      type: object
      required: [bucket, key, current, size_bytes, state]
      properties:
        bucket: { type: string }
        key: { type: string }
        version_id: { type: string, description: "Absent if the bucket was never versioned." }
        upload_id: { type: string, description: "Of an incomplete multipart upload." }
        current: { type: boolean }
        size_bytes: { type: integer, minimum: 0 }
        state: { type: string, enum: ["lost", "suspected", "unavailable"], description: "`suspected`: repair has not examined all damaged chunks yet. `unavailable`: a node or drive is offline, and may have intact shards." }
    LostObjects:
      type: object
      required: [objects, versions_scanned, scans, storage_offline]
      properties:
        objects: { type: array, items: { $ref: "#/components/schemas/LostObject" } }
        cursor: { type: string, description: "Absent on the last page." }
        versions_scanned: { type: integer, minimum: 0 }
        scans: { type: array, items: { $ref: "#/components/schemas/ShardScan" }, description: "These may find further losses." }
        storage_offline: { type: boolean, description: "A node or drive is offline or being removed, so unlisted objects may be unreadable too." }
        next_step: { type: string, description: "For the listed objects, as in the status." }
    Maintenance:
      type: object
      additionalProperties: false
      required: [enabled]
      properties:
        enabled: { type: boolean, description: "While true, the shards of the node are not rebuilt on other nodes when it is down." }
    Manifest:
      type: object
      description: "Resources to create or update, by name."
      additionalProperties: false
      properties:
        policies: { type: object, additionalProperties: { $ref: "#/components/schemas/PolicySettings" } }
        groups: { type: object, additionalProperties: { $ref: "#/components/schemas/GroupSettings" } }
        users: { type: object, additionalProperties: { $ref: "#/components/schemas/UserSettings" } }
        keys: { type: object, additionalProperties: { $ref: "#/components/schemas/ImportKey" } }
        buckets: { type: object, additionalProperties: { $ref: "#/components/schemas/BucketSettings" } }
        dry_run: { type: boolean, description: "Validates and reports the changes without applying them." }
        targets: { type: object, additionalProperties: { $ref: "#/components/schemas/TargetSettings" }, description: "A new webhook needs `signing_secret`, which is empty for unsigned requests." }
        classes: { type: object, additionalProperties: { $ref: "#/components/schemas/SetStorageClass" } }
        pools: { type: object, additionalProperties: { $ref: "#/components/schemas/PoolRequest" }, description: "Their drives must exist." }
        sso: { $ref: "#/components/schemas/SsoSettings", description: "Only for the first account." }
    MasterKey:
      type: object
      required: [name, versions]
      properties:
        name: { type: string }
        versions: { type: array, items: { $ref: "#/components/schemas/MasterKeyVersion" }, description: "Oldest first." }
    MasterKeyList:
      type: object
      required: [keys]
      properties:
        keys: { type: array, items: { $ref: "#/components/schemas/MasterKey" }, description: "Sorted by name. Empty before `kms init`." }
    MasterKeyVersion:
      type: object
      required: [version, state, provider, reference, created_ms, bucket_keys]
      properties:
        version: { type: integer, minimum: 0 }
        state: { type: string, enum: ["current", "previous", "retired"] }
        provider: { type: string, enum: ["keyring", "vault", "environment"] }
        reference: { type: string, description: "The key id in the keyring, or Vault's transit key and its version." }
        created_ms: { type: integer }
        bucket_keys: { type: integer, minimum: 0, description: "That this version wraps, including those of deleted buckets." }
        exported: { type: boolean, description: "Absent for Vault." }
    Member:
      type: object
      required: [node, name, replica, votes, leads, heard, needs_snapshot, stored_index]
      properties:
        node: { type: string }
        name: { type: string }
        replica: { type: string }
        votes: { type: boolean }
        leads: { type: boolean }
        heard: { type: boolean, description: "The replica has recently responded to the leader." }
        needs_snapshot: { type: boolean }
        stored_index: { type: integer, minimum: 0, description: "The last log entry that it is known to have stored. 0 until it has responded to this leader." }
    Members:
      type: object
      required: [group, last_index, members]
      properties:
        group: { type: string }
        last_index: { type: integer, minimum: 0, description: "Of the leader's log." }
        members: { type: array, items: { $ref: "#/components/schemas/Member" } }
    MetadataReplica:
      type: object
      required: [node, zone, state]
      properties:
        node: { type: string }
        zone: { type: string }
        state: { type: string, enum: ["ok", "node_down"] }
    MigrationPreview:
      type: object
      description: "The object versions whose scheme or pool is not that of their bucket or storage class."
      required: [versions, bytes]
      properties:
        versions: { type: integer, minimum: 0 }
        bytes: { type: integer, minimum: 0, description: "Before compression, and without parity." }
        unexamined_bytes: { type: integer, minimum: 0, description: "The size of the versions that were not examined in time. Absent if the count is complete." }
        job: { type: integer, minimum: 0, description: "A running or paused migration that covers these versions." }
    MigrationQuery:
      type: object
      additionalProperties: false
      properties:
        bucket: { type: string, description: "Empty for all buckets." }
    MinioFiles:
      type: object
      description: "MinIO's files on the volumes that a node has converted."
      required: [bytes, fingerprint, has_losses]
      properties:
        bytes: { type: integer, minimum: 0 }
        fingerprint: { type: string, description: "Of the data at its conversion." }
        has_losses: { type: boolean, description: "The conversion omitted versions, settings or identities." }
        omitted_versions: { type: integer, minimum: 0, description: "Absent if they were not counted." }
    Moves:
      type: object
      required: [chunks, shards, bytes, estimated, into]
      properties:
        chunks: { type: integer, minimum: 0 }
        shards: { type: integer, minimum: 0 }
        bytes: { type: integer, minimum: 0 }
        estimated: { type: boolean, description: "Only a sample of the chunks was scanned." }
        seconds: { type: number, description: "At the current rate." }
        into: { type: object, additionalProperties: { $ref: "#/components/schemas/IncomingBytes" }, description: "By node name." }
    Mute:
      type: object
      required: [code, resource, severity, until_ms]
      properties:
        code: { type: string }
        resource: { type: string }
        severity: { type: string, description: "The mute does not cover a more severe problem." }
        until_ms: { type: integer, description: "Since 1970." }
    MuteList:
      type: object
      required: [mutes]
      properties:
        mutes: { type: array, items: { $ref: "#/components/schemas/Mute" } }
    MuteRequest:
      type: object
      additionalProperties: false
      properties:
        code: { type: string }
        resource: { type: string, description: "By default, all that have the problem now." }
        seconds: { type: integer, description: "Up to 365 days." }
    NodeCertificates:
      type: object
      description: "The optional fields are absent if the node has not responded."
      required: [node]
      properties:
        node: { type: string, description: "Its name." }
        serial: { type: string }
        expires_ms: { type: integer, description: "Since 1970." }
        s3_expires_ms: { type: integer, description: "Also absent without HTTPS." }
    NodeList:
      type: object
      required: [nodes]
      properties:
        nodes: { type: array, items: { $ref: "#/components/schemas/RegisteredNode" } }
        cluster_id: { type: string, description: "32 hexadecimal digits." }
    NodeSetting:
      type: object
      required: [node, value, origin]
      properties:
        node: { type: string }
        value: { type: string }
        origin: { type: string }
    NodeStatus:
      type: object
      required: [id, name, state, drive_ok, voter, leader, cluster_address, s3_address, admin_address, version, capacity_bytes, used_bytes, damage_count, applied_index, drives]
      properties:
        id: { type: string }
        name: { type: string }
        state: { type: string, enum: ["up", "down"] }
        unused: { type: boolean, description: "The node is down, but holds no data and does not vote." }
        drive_ok: { type: boolean, description: "The shards of all its drives are accounted for." }
        clock_ahead_ms: { type: integer, description: "Relative to most nodes. Absent if unknown." }
        voter: { type: boolean }
        leader: { type: boolean }
        cluster_address: { type: string }
        s3_address: { type: string }
        admin_address: { type: string }
        version: { type: string }
        capacity_bytes: { type: integer, minimum: 0 }
        used_bytes: { type: integer, minimum: 0 }
        damage_count: { type: integer, minimum: 0 }
        applied_index: { type: integer, minimum: 0 }
        drives: { type: array, items: { $ref: "#/components/schemas/DriveStatus" } }
        upkeep: { $ref: "#/components/schemas/Upkeep", description: "Absent while the node is down." }
        problem: { type: string, description: "Why the node is down." }
        voter_failure: { type: string, description: "Why its replica does not count." }
        clone: { type: string, description: "Where a second process recently used its identity." }
        maintenance: { type: boolean, description: "True in maintenance mode." }
        rebuild_state: { type: string, enum: ["waiting", "disabled", "maintenance", "too_many_down", "too_few_nodes", "no_space", "rebuilding", "incomplete", "rebuilt"], description: "Whether the shards of a node that is down are rebuilt on other nodes." }
        rebuild_in_seconds: { type: integer, minimum: 0, description: "While `rebuild_state` is `waiting`." }
        bulk_transport: { type: string, enum: ["quic", "tcp", "tcp-unencrypted", "mixed"], description: "How the node transfers shard data; `mixed`: TCP is enabled, but some traffic falls back to QUIC. Absent while the node is down." }
        zone: { type: string, description: "Absent if the node has none." }
        membership: { type: string, enum: ["active", "draining", "spare"], description: "`spare`: the node is not in the ring, such as before it joins." }
        bulk_unencrypted: { type: boolean, description: "Present if the node transfers shard data without encryption, also while it is `mixed`." }
        quic_loss_permille: { type: integer, minimum: 0, description: "The share of recent QUIC packets that the node retransmitted. Absent below 5." }
        running: { type: boolean, description: "Present if the node is `down` for the responding node, but other nodes reach it." }
        disk: { $ref: "#/components/schemas/DiskUse", description: "Absent if no drive of the node was measured." }
        drain: { $ref: "#/components/schemas/DrainStatus", description: "Present while it is `draining`, if the metadata responds." }
        console_url: { type: string, description: "As it last reported to the responding node." }
    NotificationRule:
      type: object
      additionalProperties: false
      required: [target, events]
      properties:
        target: { type: string, description: "Its name." }
        events: { type: array, items: { type: string }, description: "Such as `s3:ObjectCreated:*`." }
        prefix: { type: string, description: "Not URL-encoded." }
        suffix: { type: string, description: "Not URL-encoded." }
    NotificationStatus:
      type: object
      description: "Of the whole cluster. The counts include subscriptions that have ended."
      required: [pending, oldest_age_ms, delivered, rejected, lost, subscriptions, full_buckets]
      properties:
        pending: { type: integer, minimum: 0, description: "Events that await an acknowledgement." }
        oldest_age_ms: { type: integer, minimum: 0, description: "Of the pending events." }
        delivered: { type: integer, minimum: 0 }
        rejected: { type: integer, minimum: 0, description: "Skipped, because the target rejected them permanently." }
        lost: { type: integer, minimum: 0, description: "Dropped from a full backlog, or discarded by an operator." }
        last_gap_ms: { type: integer, description: "The last rejection or loss, since 1970." }
        last_error: { type: string, description: "Absent while deliveries succeed." }
        failing_since_ms: { type: integer, description: "Since 1970." }
        subscriptions: { type: integer, minimum: 0 }
        full_buckets: { type: integer, minimum: 0, description: "Those whose backlog has reached its limit." }
    Objection:
      type: object
      required: [reason, consent]
      properties:
        reason: { type: string }
        consent: { type: string, enum: ["force", "lose_data"], description: "The field that overrides the objection." }
    OidcRedirect:
      type: object
      required: [url]
      properties:
        url: { type: string }
    Permissions:
      type: object
      required: [actions]
      properties:
        actions: { type: array, items: { type: string }, description: "The allowed actions, sorted. With a bucket: S3 actions on the bucket and the key, such as s3:PutObject. Without: s3:ListAllMyBuckets and s3:CreateBucket. Always the predastore: actions." }
    PermissionsQuery:
      type: object
      additionalProperties: false
      properties:
        bucket: { type: string, description: "Empty for the account and the admin API." }
        key: { type: string, description: "An object. If empty or ending in `/`: any object with this prefix." }
    Person:
      type: object
      description: "The origin of a user that single sign-on has created."
      required: [provider, subject, signed_in_ms, keys_end_ms]
      properties:
        provider: { type: string, description: "Its URL; empty if it was deleted." }
        subject: { type: string }
        signed_in_ms: { type: integer, description: "Updated once a day." }
        keys_end_ms: { type: integer, description: "Unless the person signs in again; 0 if they are suspended." }
        has_former_provider: { type: boolean, description: "People no longer sign in through `provider`." }
    Placement:
      type: object
      required: [bucket, key, size_bytes, inline_bytes, metadata_replicas, chunk_count, chunks]
      properties:
        bucket: { type: string }
        key: { type: string }
        version_id: { type: string, description: "Absent if the bucket was never versioned." }
        size_bytes: { type: integer, minimum: 0 }
        inline_bytes: { type: integer, minimum: 0, description: "Stored in the metadata instead of chunks." }
        metadata_replicas: { type: array, items: { $ref: "#/components/schemas/MetadataReplica" }, description: "The voters that store the object's record and its inline bytes." }
        chunk_count: { type: integer, minimum: 0, description: "0 for empty and inline objects." }
        chunks: { type: array, items: { $ref: "#/components/schemas/ChunkPlacement" } }
        next_chunk: { type: integer, minimum: 0, description: "The `first_chunk` of the next page." }
    PlacementQuery:
      type: object
      additionalProperties: false
      required: [key]
      properties:
        key: { type: string }
        version_id: { type: string, description: "The current version by default." }
        first_chunk: { type: integer, minimum: 0, description: "Counted over all parts." }
        limit: { type: integer, minimum: 0, description: "Chunks per page, from 1 to 64. The default is 16." }
    PlanRestore:
      type: object
      description: "The fields of a restore. A duration moves with each page."
      additionalProperties: false
      properties:
        at: { type: string, description: "Restore the state at this time. ISO 8601 with a time zone, such as 2026-01-31T12:00:00Z; the form 2026-01-31 12:00:00 UTC; or a duration before now, such as 90m." }
        prefix: { type: string, description: "Empty for all keys." }
        deleted_since: { type: string, description: "Instead of `at`: restore the objects that were deleted since this time, and change no other." }
        key: { type: string, description: "Instead of a prefix. Without a time or an id: the version that was deleted or overwritten last, unless a restore has already returned the present one." }
        id: { type: integer, minimum: 0, description: "The version of `key` with this id in the trash." }
        new_name: { type: string, description: "For a deleted bucket." }
        force: { type: boolean, description: "Accept a time before the trash begins." }
        next_token: { type: string, description: "From the previous page." }
        to_bucket: { type: string, description: "Plan a copy to this bucket." }
    PolicyDraft:
      type: object
      additionalProperties: false
      required: [policy]
      properties:
        policy: { type: string, description: "The JSON document." }
        kind: { type: string, enum: ["identity", "bucket", "trust"], description: "The default is `identity`." }
        bucket: { type: string, description: "The bucket of a bucket policy." }
    PolicyFinding:
      type: object
      required: [severity, line, column, message]
      properties:
        severity: { type: string, enum: ["error", "warning"], description: "A policy with an error cannot be saved." }
        line: { type: integer, minimum: 0, description: "From 1." }
        column: { type: integer, minimum: 0 }
        message: { type: string }
        suggestion: { type: string, description: "A replacement for the string at this position." }
    PolicyGrants:
      type: object
      description: "The options --read, --write, --read-write and --replicate, and the policy that they stand for."
      required: [policy, read, write, read_write, replicate]
      properties:
        policy: { type: string }
        read: { type: array, items: { type: string }, description: "Each entry is `*`, BUCKET or BUCKET/PREFIX. All are empty if no options generate the policy." }
        write: { type: array, items: { type: string } }
        read_write: { type: array, items: { type: string } }
        replicate: { type: array, items: { type: string } }
    PolicyHolders:
      type: object
      additionalProperties: false
      properties:
        users: { type: array, items: { type: string } }
        groups: { type: array, items: { type: string } }
        roles: { type: array, items: { type: string } }
    PolicySettings:
      type: object
      additionalProperties: false
      required: [policy]
      properties:
        policy: { type: string, description: "The JSON document." }
    PolicyValidation:
      type: object
      required: [valid, findings]
      properties:
        valid: { type: boolean, description: "There is no error." }
        findings: { type: array, items: { $ref: "#/components/schemas/PolicyFinding" }, description: "The first error, or else the warnings." }
    PoolInfo:
      type: object
      required: [name, nodes, drives, placement, raw_bytes, raw_used_bytes, schemes, new_buckets, buckets, classes, drive_bytes_per_second]
      properties:
        name: { type: string }
        nodes: { type: integer, minimum: 0, description: "In the pool's ring." }
        drives: { type: integer, minimum: 0, description: "This and the bytes include only nodes that are up." }
        placement: { type: string, enum: ["node", "drive"], description: "Each shard of a chunk is on a different one." }
        raw_bytes: { type: integer, minimum: 0 }
        raw_used_bytes: { type: integer, minimum: 0 }
        schemes: { type: array, items: { type: string }, description: "Of stored and new objects, as DATA+PARITY." }
        overflow: { type: string, description: "The pool that takes writes while this one is full." }
        new_buckets: { type: boolean, description: "Whether new buckets start in this pool." }
        buckets: { type: integer, minimum: 0, description: "The buckets that select this pool." }
        classes: { type: array, items: { type: string }, description: "The storage classes that select this pool." }
        drive_bytes_per_second: { type: integer, minimum: 0, description: "The speed that repair and jobs assume." }
    PoolList:
      type: object
      required: [pools]
      properties:
        pools: { type: array, items: { $ref: "#/components/schemas/PoolInfo" }, description: "Those with drives: `default`, and then by name." }
    PoolRequest:
      type: object
      additionalProperties: false
      properties:
        overflow: { type: string, description: "A pool, or `none`." }
        new_buckets: { type: boolean, description: "Makes new buckets start in this pool." }
        force: { type: boolean, description: "Accepts a pool that tolerates fewer node failures." }
        drive_bytes_per_second: { type: integer, minimum: 0, description: "Of one drive; at least 1 MiB. With 0, the setting of the cluster applies." }
    PoolStatus:
      type: object
      required: [name, state, in_use, full, rs, failures_left, drive_failures_left, may_fail, capacity]
      properties:
        name: { type: string }
        state: { type: string, enum: ["healthy", "degraded", "unavailable"] }
        in_use: { type: boolean, description: "False if the pool is empty and nothing writes to it. It then does not limit what may fail." }
        full: { type: boolean }
        overflows_to: { type: string, description: "The pool that takes new data while this is full." }
        rs: { type: string, description: "The scheme that `capacity` assumes." }
        failures_left: { type: integer, minimum: 0 }
        drive_failures_left: { type: integer, minimum: 0 }
        may_fail: { type: string }
        capacity: { $ref: "#/components/schemas/Capacity" }
        file_system_failures_left: { type: integer, minimum: 0, description: "As for the cluster." }
        tolerance: { $ref: "#/components/schemas/Tolerance" }
    PrefixUsage:
      type: object
      description: "What has been counted so far."
      required: [total, entries, entry_count]
      properties:
        total: { $ref: "#/components/schemas/UsageEntry" }
        entries: { type: array, items: { $ref: "#/components/schemas/UsageEntry" }, description: "The largest ones directly below the prefix, largest first." }
        entry_count: { type: integer, minimum: 0, description: "Including those that `entries` omits." }
        next: { type: string, description: "An opaque token. Absent once the count is complete." }
    PreviewRule:
      type: object
      additionalProperties: false
      required: [rule]
      properties:
        rule: { $ref: "#/components/schemas/LifecycleRule", description: "It is evaluated alone, and as if it were enabled." }
        id: { type: string, description: "If the bucket has this rule, `rule` changes only the present fields." }
    Problem:
      type: object
      description: "One entry of `reasons` or `warnings`, with advice."
      required: [code, severity, text, next_step, resource]
      properties:
        code: { type: string, description: "Stable, such as node_down or drive_failed. New codes may be added." }
        severity: { type: string, enum: ["critical", "error", "unknown", "warning"], description: "`critical`: requests fail. `error`: the cluster is degraded. `unknown`: a check could not run, which also counts as degraded." }
        text: { type: string }
        next_step: { type: string, description: "Complete sentences." }
        command: { type: string, description: "For a shell. Words in upper case are placeholders." }
        node: { type: string, description: "The name of the affected node." }
        drive: { type: string, description: "The path of the affected drive." }
        resource: { type: string, description: "What is affected: NODE, NODE:DRIVE, the name of a bucket, pool, target or check, or `cluster`." }
        muted_until_ms: { type: integer, description: "Since 1970. Only in `muted`." }
        consequence: { type: boolean, description: "Present if the problem follows from the nearest earlier one without this field. It then has the `next_step` and the `command` of that cause." }
    PromoteStandby:
      type: object
      additionalProperties: false
      properties:
        to: { type: string, description: "Rewind to this time first. ISO 8601 with a time zone, or a duration ago." }
        force: { type: boolean, description: "Accept an incomplete copy, or grants newer than its objects." }
        dry_run: { type: boolean, description: "Only check the request." }
        no_undelete: { type: boolean, description: "Keep the changes after the complete time, as `--latest` does." }
        diverged: { type: boolean, description: "Take over from a source that has gone back in time." }
    PublicAccess:
      type: object
      description: "The fields `folders` and `grants_listing` describe the statements PredastorePublicRead and PredastorePublicList, even while they are blocked, unless these were edited."
      required: [is_public, is_blocked, is_policy_blocked, is_blocked_by_account, policy, folders, grants_listing, is_download_edited, is_listing_edited, other_statements, uses_kms, notes]
      properties:
        is_public: { type: boolean, description: "A policy or ACL grants something to everyone, and is not blocked." }
        is_blocked: { type: boolean, description: "Neither a policy nor an ACL can make the bucket public." }
        is_policy_blocked: { type: boolean, description: "A public policy has no effect." }
        is_blocked_by_account: { type: boolean, description: "The account's block rejects or overrides public policies." }
        policy: { type: string, description: "As GetBucketPolicy returns it. Empty if there is none." }
        folders: { type: array, items: { type: string }, description: "That everyone may read. `*` is the whole bucket." }
        grants_listing: { type: boolean }
        is_download_edited: { type: boolean, description: "For example, the statement has a condition." }
        is_listing_edited: { type: boolean }
        other_statements: { type: array, items: { type: string }, description: "The Sids or numbers of all other statements that allow something to everyone." }
        uses_kms: { type: boolean, description: "Anonymous clients cannot download new objects." }
        notes: { type: array, items: { type: string }, description: "Sentences about everything else that decides the access of everyone now." }
    PurgeRetained:
      type: object
      additionalProperties: false
      properties:
        next_token: { type: string, description: "Of the previous response." }
    PurgeTrash:
      type: object
      additionalProperties: false
      properties:
        select: { $ref: "#/components/schemas/SelectTrash", description: "By default, the whole trash." }
        dry_run: { type: boolean, description: "Only counts the versions." }
        scope: { type: string, description: "The `scope` of the first response. It spares later deletions, and a later bucket of the same name. Required unless `dry_run` is true." }
    PurgedTrash:
      type: object
      description: "One page of a purge."
      required: [trash, versions, bytes, scope]
      properties:
        trash: { $ref: "#/components/schemas/Trash", description: "Before the purge. Only its first response has it." }
        versions: { type: integer, minimum: 0, description: "Of this page of a dry run. Otherwise 0." }
        bytes: { type: integer, minimum: 0, description: "Of those versions, without parity." }
        scope: { type: string, description: "An opaque token." }
        next_token: { type: string, description: "Absent on the last page." }
    PurgedVersions:
      type: object
      required: [versions, bytes, remaining_versions]
      properties:
        versions: { type: integer, minimum: 0 }
        bytes: { type: integer, minimum: 0 }
        remaining_versions: { type: integer, minimum: 0 }
        next_token: { type: string, description: "Absent on the last page." }
    PutNode:
      type: object
      required: [id, name, cluster]
      properties:
        id: { type: string, description: "16 hexadecimal digits." }
        name: { type: string }
        cluster: { type: string, description: "The address of the cluster port." }
        s3: { type: string }
        admin: { type: string }
        token: { type: string, description: "The id of a single-use join token: 16 hexadecimal digits." }
        expires_ms: { type: integer, description: "The expiry of `token`, since 1970." }
        identity: { type: string, description: "The node's certificate and key in base64, sealed with a key from the token." }
        serial: { type: string, description: "With `identity`: the serial number of the token's certificate." }
    RateLimit:
      type: object
      required: [bytes_per_second]
      properties:
        bytes_per_second: { type: integer, description: "0 is unlimited." }
    RecoverySecret:
      type: object
      required: [kit, peer_public_key, pending_nodes, has_ca]
      properties:
        kit: { type: string, description: "The wrapped keys in Base64. Only the secret opens them." }
        peer_public_key: { type: string, description: "Of the cluster secret, if the node has a peer list." }
        pending_nodes: { type: array, items: { type: string }, description: "Whose drives do not use the current secret yet." }
        has_ca: { type: boolean, description: "Whether the secret restores the current CA." }
        nodes_with_shares: { type: array, items: { type: string }, description: "Those that keep their key shares, because the secret would decrypt their key files." }
    RedundancyLevel:
      type: object
      required: [shards_to_spare, chunks]
      properties:
        shards_to_spare: { type: integer, description: "Negative if the chunks are unreadable now." }
        chunks: { type: integer, minimum: 0 }
    RegisteredNode:
      type: object
      required: [id, name, cluster_address, s3_address, admin_address, voter, state, weight]
      properties:
        id: { type: string }
        name: { type: string }
        cluster_address: { type: string }
        s3_address: { type: string }
        admin_address: { type: string }
        voter: { type: boolean }
        state: { type: string, enum: ["active", "draining", "departed"] }
        weight: { type: integer, minimum: 0, description: "0 if the node is not in the current ring." }
        up: { type: boolean }
        used_bytes: { type: integer, minimum: 0 }
        capacity_bytes: { type: integer, minimum: 0 }
        maintenance: { type: boolean, description: "True in maintenance mode." }
        drain: { $ref: "#/components/schemas/DrainStatus", description: "Present while the node is `draining`." }
    ReloadDrives:
      type: object
      additionalProperties: false
      properties:
        replaced: { type: string, description: "The path of a failed drive that has been replaced." }
    RemoveTarget:
      type: object
      additionalProperties: false
      properties:
        force: { type: boolean, description: "Also removes its rules and discards its pending events." }
    ReplicaComparison:
      type: object
      description: "One page of a comparison of current objects."
      required: [equal, pending, unselected, differences, adapted]
      properties:
        equal: { type: integer, minimum: 0 }
        pending: { type: integer, minimum: 0, description: "Not compared, because they await replication." }
        unselected: { type: integer, minimum: 0, description: "Not compared, because no rule or scan has selected them." }
        differences: { type: array, items: { $ref: "#/components/schemas/ReplicaDifference" } }
        token: { type: string, description: "Absent on the last page." }
        adapted: { type: integer, minimum: 0, description: "Counted as equal, but without their tags or encryption." }
    ReplicaDifference:
      type: object
      required: [key, kind, detail]
      properties:
        key: { type: string }
        kind: { type: string, enum: ["missing", "different", "extra", "skipped"] }
        detail: { type: string }
    ReplicationDestination:
      type: object
      description: "The replication of one bucket to one bucket of a target."
      required: [bucket, target, destination_bucket, state, bucket_deleted, pending, pending_bytes, lag_ms, failed, skipped, sent, sent_bytes, lost_deletes, degraded, omitted, tenant]
      properties:
        bucket: { type: string }
        target: { type: string }
        destination_bucket: { type: string }
        state: { type: string, enum: ["current", "copying", "incomplete", "failing", "paused"] }
        bucket_deleted: { type: boolean }
        pending: { type: integer, minimum: 0, description: "Queued changes. A scan may find more." }
        pending_bytes: { type: integer, minimum: 0 }
        lag_ms: { type: integer, minimum: 0, description: "The age of the oldest pending change." }
        failed: { type: integer, minimum: 0, description: "Changes that are retried separately." }
        skipped: { type: integer, minimum: 0, description: "Versions that cannot be copied." }
        sent: { type: integer, minimum: 0 }
        sent_bytes: { type: integer, minimum: 0 }
        lost_deletes: { type: integer, minimum: 0, description: "Of objects without versions, while the queue was full." }
        scan: { $ref: "#/components/schemas/ReplicationScan" }
        pause_reason: { type: string }
        last_error: { type: string, description: "Absent while the destination works." }
        failing_since_ms: { type: integer, description: "Since 1970." }
        coverage: { type: string, enum: ["checking", "complete", "empty", "unmatched", "not_sent"], description: "`not_sent`: the rules select objects that were written before them. `unmatched`: no object has the prefix of an enabled rule." }
        degraded: { type: boolean, description: "It is paused, keeps failing or lags." }
        omitted: { type: array, items: { $ref: "#/components/schemas/ReplicationOmission" } }
        tenant: { type: boolean, description: "The bucket is not in the first account, so its problems do not degrade the cluster." }
        promotion_check: { type: string, enum: ["running", "extra", "done"], description: "The search for extra replicas after a promotion." }
    ReplicationOmission:
      type: object
      description: "A feature that replicas lack, because the destination does not support it."
      required: [feature, changes]
      properties:
        feature: { type: string, enum: ["tags", "storage_class", "part_sizes", "encryption", "redirect"] }
        changes: { type: integer, minimum: 0, description: "That were sent without it." }
    ReplicationOverview:
      type: object
      required: [time_ms, bytes_per_second, destinations, truncated]
      properties:
        time_ms: { type: integer, description: "Since 1970." }
        bytes_per_second: { type: integer, minimum: 0, description: "The rate limit. 0: none." }
        destinations: { type: array, items: { $ref: "#/components/schemas/ReplicationDestination" }, description: "At most 1,000, those with problems first." }
        truncated: { type: boolean }
    ReplicationRate:
      type: object
      additionalProperties: false
      required: [bytes_per_second]
      properties:
        bytes_per_second: { type: integer, minimum: 0, description: "Of the cluster. 0: no limit." }
    ReplicationRule:
      type: object
      additionalProperties: false
      properties:
        enabled: { type: boolean, description: "True for a new rule." }
        target: { type: string, description: "The name of an s3 target. A new rule needs it." }
        destination: { type: string, description: "The bucket, if the target has several." }
        prefix: { type: string }
        tags: { type: array, items: { type: string }, description: "Each is KEY=VALUE. All must match." }
        existing: { type: boolean, description: "Whether older objects are sent. The default is true." }
        deletes: { type: boolean, description: "Whether deletions are sent. The default is false." }
        kms_objects: { type: boolean, description: "Whether SSE-KMS objects are sent. The default is true." }
        storage_class: { type: string, description: "Of the replicas." }
        kms_key: { type: string, description: "Of the replicas." }
        priority: { type: integer, minimum: 0, description: "The highest applies. The default is above all." }
    ReplicationRuleTest:
      type: object
      required: [warnings]
      properties:
        error: { type: string, description: "What the destination lacks for this rule." }
        warnings: { type: array, items: { type: string } }
    ReplicationScan:
      type: object
      description: "A walk over a bucket that queues existing objects, or changes that did not fit into the queue."
      required: [versions_seen, versions_total]
      properties:
        versions_seen: { type: integer, minimum: 0 }
        versions_total: { type: integer, minimum: 0, description: "In the bucket now." }
    ResealSecrets:
      type: object
      additionalProperties: false
      properties:
        discard_lost: { type: boolean, description: "Permanently discard the secrets that no node can decrypt." }
    ResealedSecrets:
      type: object
      required: [discarded, has_recovery_secret]
      properties:
        discarded: { type: array, items: { type: string }, description: "The records that have lost their secrets." }
        has_recovery_secret: { type: boolean, description: "Whether a saved secret restores the new key." }
    RestoreBucket:
      type: object
      description: "Without `at`, `deleted_since` and `key`, the bucket must be a deleted one. It then returns with the objects that its last run of deletions removed."
      additionalProperties: false
      properties:
        at: { type: string, description: "Restore the state at this time. ISO 8601 with a time zone, such as 2026-01-31T12:00:00Z; the form 2026-01-31 12:00:00 UTC; or a duration before now, such as 90m." }
        prefix: { type: string, description: "Empty for all keys." }
        deleted_since: { type: string, description: "Instead of `at`: restore the objects that were deleted since this time, and change no other." }
        key: { type: string, description: "Instead of a prefix. Without a time or an id: the version that was deleted or overwritten last, unless a restore has already returned the present one." }
        id: { type: integer, minimum: 0, description: "The version of `key` with this id in the trash." }
        new_name: { type: string, description: "For a deleted bucket." }
        force: { type: boolean, description: "Accept a time before the trash begins." }
    RestoreJob:
      type: object
      required: [id, kind, argument, state, worker, claims, started_ms, updated_ms, items_done, items_seen, items_total, bytes_done, bytes_total, errors, detail, percent, bytes_per_second]
      properties:
        id: { type: integer, minimum: 0 }
        kind: { type: string }
        argument: { type: string }
        state: { type: string, enum: ["running", "paused", "done", "failed", "cancelled"] }
        worker: { type: string, description: "The node that last claimed the job." }
        claims: { type: integer, minimum: 0 }
        started_ms: { type: integer }
        updated_ms: { type: integer }
        items_done: { type: integer, minimum: 0, description: "Items changed." }
        items_seen: { type: integer, minimum: 0, description: "Items scanned in this pass." }
        items_total: { type: integer, minimum: 0, description: "Items per pass; 0 if unknown." }
        bytes_done: { type: integer, minimum: 0 }
        bytes_total: { type: integer, minimum: 0 }
        errors: { type: integer, minimum: 0 }
        detail: { type: string }
        percent: { type: number }
        bytes_per_second: { type: number }
        seconds_left: { type: number }
        started_by: { type: string, description: "Such as `operator anna`. Absent for automatic jobs." }
        purpose: { type: string, description: "The node changes for which a rebalance runs, such as `drain n4, replace n2`. Only in the list." }
        running_seconds: { type: number, description: "Without the time in which it was paused or failed." }
        notes: { type: array, items: { type: string }, description: "As in the plan." }
    RestorePlan:
      type: object
      required: [changes, keys, copied_bytes]
      properties:
        changes: { type: array, items: { $ref: "#/components/schemas/KeyChange" }, description: "Sorted by key. A page can be empty." }
        keys: { type: integer, minimum: 0, description: "Keys scanned, including those that need no change." }
        copied_bytes: { type: integer, minimum: 0, description: "Of these changes, without parity." }
        next_token: { type: string, description: "Absent on the last page." }
        pauses_lifecycle: { type: boolean, description: "Only on the first page. Whether the restore pauses the bucket's lifecycle rules." }
        lifecycle_notice: { type: string, description: "Only on the first page, if a lifecycle rule endangers the restore. For people." }
        replication_notice: { type: string, description: "Only on the first page, if the destinations would not follow the restore. For people." }
        notes: { type: array, items: { type: string }, description: "Only on the first page. What else the restore does or omits, such as the access settings with which a deleted bucket returns. Complete sentences, for people." }
        uses_trash: { type: boolean, description: "Only on the first page, and absent unless true. In place, such a restore needs no quota." }
        exposes_copies: { type: boolean, description: "Only on the first page, and absent unless true. The notes name new readers of the copies." }
    RestoreRetained:
      type: object
      additionalProperties: false
      properties:
        select: { $ref: "#/components/schemas/SelectRetained" }
        id: { type: integer, minimum: 0, description: "This version of the selected key, instead of the newest." }
        into: { type: string, description: "A prefix for the keys of the restored objects." }
        force: { type: boolean, description: "Restore even if the bucket has had another owner." }
        to_bucket: { type: string, description: "Copy the versions to this local bucket. They stay retained, and the standby keeps running." }
    RestoredObjects:
      type: object
      required: [restored, existing, failed]
      properties:
        restored: { type: integer, minimum: 0 }
        existing: { type: integer, minimum: 0, description: "Keys that were skipped because they have an object." }
        failed: { type: array, items: { $ref: "#/components/schemas/UnrestoredKey" } }
        next_token: { type: string, description: "Absent on the last page." }
    RetainedVersion:
      type: object
      description: "A version that the source of a standby has deleted or replaced, or that a rewind has hidden."
      required: [id, key, version_id, is_delete_marker, size_bytes, etag, appeared_ms, has_legal_hold]
      properties:
        id: { type: integer, minimum: 0 }
        key: { type: string }
        version_id: { type: string }
        is_delete_marker: { type: boolean }
        size_bytes: { type: integer, minimum: 0 }
        etag: { type: string }
        appeared_ms: { type: integer }
        removed_ms: { type: integer, description: "Absent if the source has not removed it." }
        retain_until_ms: { type: integer, description: "Of its Object Lock." }
        has_legal_hold: { type: boolean }
        is_diverged: { type: boolean, description: "Absent unless true: the promoted site may never have had it. Only a purge deletes it." }
    RetainedVersions:
      type: object
      required: [versions]
      properties:
        versions: { type: array, items: { $ref: "#/components/schemas/RetainedVersion" } }
        expires_ms: { type: integer, description: "Of all unlocked versions, once the standby has ended." }
        next_token: { type: string, description: "Absent on the last page." }
    RetireMasterKey:
      type: object
      additionalProperties: false
      required: [name, version]
      properties:
        name: { type: string }
        version: { type: integer, minimum: 0 }
        dry_run: { type: boolean }
        force: { type: boolean, description: "Retire a version that was never exported, or that the last scheduled backup needs." }
    Revocation:
      type: object
      description: "Specify exactly one of `key`, `user` and `role`."
      additionalProperties: false
      properties:
        key: { type: string, description: "The id of a key to disable." }
        user: { type: string, description: "A user to remove." }
        role: { type: string, description: "A role whose current sessions to revoke." }
        account: { type: string, description: "Of the user or role; the first account by default." }
        keep_user: { type: boolean, description: "Disables `user` instead of removing it." }
    RevokedCertificate:
      type: object
      required: [serial, revoked_by]
      properties:
        serial: { type: string }
        revoked_by: { type: string }
    RevokedCertificates:
      type: object
      required: [revoked]
      properties:
        revoked: { type: array, items: { $ref: "#/components/schemas/RevokedCertificate" }, description: "Sorted by serial number." }
    RewindStandby:
      type: object
      additionalProperties: false
      required: [to]
      properties:
        to: { type: string, description: "ISO 8601 with a time zone, or a duration ago." }
        force: { type: boolean, description: "Accept a time with an incomplete copy, or grants newer than its objects." }
    Ring:
      type: object
      required: [epoch, algorithm, vnodes, slots]
      properties:
        epoch: { type: integer, minimum: 0 }
        algorithm: { type: integer, minimum: 0 }
        vnodes: { type: integer, minimum: 0, description: "Per slot of weight 100." }
        slots: { type: array, items: { $ref: "#/components/schemas/Slot" } }
    RingPreview:
      type: object
      description: "What the staged ring would move or, without one, what remains to be moved."
      required: [chunks, chunks_moving, shards_moving, bytes_moving, chunks_stuck, shards]
      properties:
        chunks: { type: integer, minimum: 0 }
        chunks_moving: { type: integer, minimum: 0 }
        shards_moving: { type: integer, minimum: 0 }
        bytes_moving: { type: integer, minimum: 0 }
        chunks_stuck: { type: integer, minimum: 0, description: "Chunks that need more nodes than the ring has." }
        shards: { type: object, additionalProperties: { $ref: "#/components/schemas/ShardCounts" }, description: "By node name." }
    RingState:
      type: object
      required: [current, epochs, preview]
      properties:
        current: { $ref: "#/components/schemas/Ring" }
        epochs: { type: array, items: { $ref: "#/components/schemas/EpochUse" } }
        staged: { $ref: "#/components/schemas/StagedRing" }
        preview: { $ref: "#/components/schemas/RingPreview" }
        pools: { type: object, additionalProperties: { $ref: "#/components/schemas/Ring" }, description: "The rings of the pools other than `default`, after the staged change. Absent with one pool." }
    RotateMasterKey:
      type: object
      additionalProperties: false
      required: [name]
      properties:
        name: { type: string }
        provider: { type: string, enum: ["keyring", "vault"], description: "By default, the provider does not change." }
        vault_key: { type: string, description: "An existing transit key." }
        resume: { type: boolean, description: "Only rewrap the bucket keys, without a new version." }
    RulePreview:
      type: object
      description: "What a lifecycle rule would do to the existing objects."
      required: [matching_objects, matching_bytes, matching_versions, due_objects, due_versions, due_bytes, due_transitions, due_uploads, keys_examined, is_estimate, is_lower_bound, keeps_versions, rule]
      properties:
        matching_objects: { type: integer, minimum: 0 }
        matching_bytes: { type: integer, minimum: 0, description: "Of those objects." }
        matching_versions: { type: integer, minimum: 0, description: "Noncurrent versions, without delete markers." }
        due_objects: { type: integer, minimum: 0, description: "Would expire now." }
        due_versions: { type: integer, minimum: 0, description: "Noncurrent versions that would be deleted now." }
        due_bytes: { type: integer, minimum: 0, description: "Of both." }
        due_transitions: { type: integer, minimum: 0 }
        due_uploads: { type: integer, minimum: 0 }
        keys_examined: { type: integer, minimum: 0 }
        is_estimate: { type: boolean, description: "Only the first keys were examined." }
        is_lower_bound: { type: boolean, description: "The estimate is not extrapolated to the other keys." }
        keeps_versions: { type: boolean, description: "Expired objects become noncurrent versions." }
        rule: { $ref: "#/components/schemas/LifecycleRule", description: "The complete rule." }
        keep_deleted_seconds: { type: integer, minimum: 0, description: "Present if the bucket's trash keeps the deleted versions, for this long." }
    Scrub:
      type: object
      required: [state, suspect, overdue, recent_faults]
      properties:
        state: { type: string, enum: ["idle", "periodic", "priority", "failed"] }
        suspect: { type: boolean, description: "Damage was found, and the rest of the drive is not verified yet." }
        overdue: { type: boolean }
        recent_faults: { type: integer, minimum: 0, description: "Incidents of new damage or I/O errors within 30 days." }
        progress: { $ref: "#/components/schemas/ScrubProgress", description: "Of the running pass." }
        last_pass: { $ref: "#/components/schemas/CompletedScrub" }
        problem: { type: string, description: "Why the pass waits or has failed." }
    ScrubList:
      type: object
      required: [drives, unreachable_nodes, metadata]
      properties:
        drives: { type: array, items: { $ref: "#/components/schemas/DriveScrub" } }
        unreachable_nodes: { type: array, items: { type: string }, description: "Their drives are not listed." }
        metadata: { type: array, items: { $ref: "#/components/schemas/DriveScrub" }, description: "The metadata replicas, without progress." }
    ScrubProgress:
      type: object
      required: [percent, done_bytes, total_bytes, findings]
      properties:
        percent: { type: integer, minimum: 0 }
        done_bytes: { type: integer, minimum: 0 }
        total_bytes: { type: integer, minimum: 0, description: "The live data at the start of the pass." }
        findings: { type: integer, minimum: 0, description: "Damaged shards, file frames and journal files." }
    SelectRetained:
      type: object
      additionalProperties: false
      properties:
        prefix: { type: string }
        key: { type: string, description: "Instead of a prefix." }
        at: { type: string, description: "Only versions that existed at this time. ISO 8601 with a time zone, or a duration ago." }
        next_token: { type: string, description: "Of the previous response." }
    SelectTrash:
      type: object
      additionalProperties: false
      properties:
        prefix: { type: string }
        key: { type: string, description: "Instead of a prefix." }
        next_token: { type: string, description: "Of the previous response." }
    Session:
      type: object
      required: [providers, roles]
      properties:
        user: { $ref: "#/components/schemas/SessionUser", description: "Absent unless signed in." }
        providers: { type: array, items: { $ref: "#/components/schemas/SignInProvider" } }
        refusal: { type: string, description: "Why sign-in cannot succeed, and what to do." }
        roles: { type: array, items: { type: string }, description: "To select from, if several trust the provider's user." }
    SessionUser:
      type: object
      required: [name, type, arn, account_id, account_name, csrf_token, expires_ms, actions, s3_url, region, share_seconds_max, node, version, cluster]
      properties:
        name: { type: string }
        type: { type: string, enum: ["root", "user", "role"] }
        arn: { type: string }
        account_id: { type: string }
        account_name: { type: string }
        access_key_id: { type: string, description: "Absent after single sign-on." }
        csrf_token: { type: string, description: "For the header X-Predastore-Csrf." }
        expires_ms: { type: integer }
        actions: { type: array, items: { type: string }, description: "Allowed actions, sorted." }
        s3_url: { type: string, description: "The public S3 endpoint." }
        region: { type: string }
        share_seconds_max: { type: integer, minimum: 0 }
        node: { type: string, description: "The node that serves this console." }
        version: { type: string }
        cluster: { type: string, description: "The cluster's name, or else the start of its id." }
        key_description: { type: string, description: "Only if the user was generated for the key." }
        key_days: { type: integer, minimum: 0, description: "How long a person's keys work after a sign-in." }
        has_apply_file: { type: boolean, description: "True if the node has one." }
    SetBackupSchedule:
      type: object
      additionalProperties: false
      required: [endpoint, bucket, access_key_id, secret_access_key]
      properties:
        endpoint: { type: string, description: "The S3 store, as http(s)://HOST[:PORT]." }
        region: { type: string }
        bucket: { type: string }
        prefix: { type: string }
        access_key_id: { type: string }
        ca_pem: { type: string, description: "The store's CA, if the system does not trust it." }
        every_hours: { type: integer, minimum: 0 }
        keep: { type: integer, minimum: 0, description: "The number of backups to keep." }
        secret_access_key: { type: string }
    SetBucket:
      type: object
      description: "At least one field must be present."
      additionalProperties: false
      properties:
        compression: { type: string, enum: ["default", "none", "lz4", "snappy", "zstd"] }
        rs: { type: string, description: "Such as 3+2. Rejected if the ring is too small." }
        quota: { type: string, description: "Such as 10GiB, or `none`. Existing objects are kept." }
        is_public: { type: boolean, description: "True lets everyone read the objects. False blocks all public access." }
        leading_slashes: { type: string, enum: ["keep", "strip"], description: "`strip` is rejected while a key starts with a slash." }
        keep_changes: { type: string, description: "Such as 7d, at least 10m, or `off`." }
        backlog_limit: { type: string, description: "Such as 1GiB, at least 64KiB, or `default`." }
        when_full: { type: string, enum: ["drop", "refuse"], description: "At the backlog limit, drop the oldest events or refuse writes." }
        versioning: { type: boolean, description: "False suspends it, if it was enabled." }
        object_lock: { type: boolean, description: "Enables versioning, and cannot be undone." }
        default_retention: { type: string, description: "Such as governance:30d, or `none`." }
        pool: { type: string, description: "Of new objects. A migration moves the existing ones." }
        force: { type: boolean, description: "Accepts a pool that tolerates fewer node failures." }
        public_folders: { type: array, items: { type: string }, description: "The folders that everyone may read, such as images/. `*` is the whole bucket." }
        cors: { type: array, items: { $ref: "#/components/schemas/CorsRule" }, description: "All rules." }
        keep_deleted: { type: string, description: "Such as 7d, or `off`. It requires a certificate; sessions have a separate route." }
    SetCluster:
      type: object
      description: "At least one field must be present."
      additionalProperties: false
      properties:
        name: { type: string, description: "Up to 40 letters, digits, spaces and . _ -. Empty removes the name." }
        compression: { type: string, enum: ["none", "lz4", "snappy", "zstd"] }
        reconcile: { type: boolean, description: "Makes every node compare its drives with the layouts once." }
        inline_max_bytes: { type: integer, description: "From 0 to 65536." }
        sweep: { type: boolean }
        upgrade: { type: string, enum: ["auto", "now", "hold"], description: "When the feature level rises: a day after all nodes support it, as soon as they do, or never." }
        upgrade_without: { type: array, items: { type: string }, description: "With `now`: names of absent nodes that the level rises without. They remain members." }
        admin: { type: string, enum: ["operators", "nodes"], description: "Only an operator can set `operators`." }
        new_buckets: { type: string, enum: ["private", "open"] }
        minio_clients: { type: boolean }
        list_own_buckets: { type: boolean }
        rebuild_after_seconds: { type: integer, minimum: 0, description: "0 is never." }
        drive_bytes_per_second: { type: integer, minimum: 0, description: "At least 1 MiB." }
        bulk_transport: { type: string, enum: ["quic", "tcp", "tcp-unencrypted"], description: "`tcp-unencrypted` lets anyone on the network path read, forge and overwrite object data." }
        encryption: { type: boolean, description: "Requires a master key." }
        degraded_writes: { type: string, enum: ["protect", "allow", "reject"] }
        minio_profile: { type: boolean }
        accept_loss: { type: boolean, description: "Turns the sweep on although the journal has changes that the metadata lacks." }
        balancing: { type: boolean, description: "Turning it on may move data." }
        strict_zones: { type: boolean }
        expire_uploads_seconds: { type: integer, minimum: 0, description: "Aborts the incomplete uploads of all buckets this long after their last part; 0 is never." }
        keep_deleted: { type: string, description: "The period of the trash of new buckets, such as 7d, or `off`. It requires a certificate." }
    SetSharedSettings:
      type: object
      additionalProperties: false
      properties:
        set: { type: object, additionalProperties: { type: array, items: { type: string } }, description: "By key. Each value is a list, which is empty for none. s3.signature_v2 has `on` or `off`, and audit.webhook has the URL and optionally a token." }
        unset: { type: array, items: { type: string }, description: "Keys that the nodes' configurations decide again." }
    SetSso:
      type: object
      additionalProperties: false
      properties:
        url: { type: string, description: "The issuer. Required at first, like `client_id`." }
        client_id: { type: string }
        client_secret: { type: string, description: "Empty for a public client. Never returned." }
        display_name: { type: string, description: "On the sign-in button." }
        scopes: { type: string, description: "Separated by spaces; empty selects them." }
        claim: { type: string, description: "Lists a person's groups; `groups` by default." }
        key_days: { type: integer, minimum: 0, description: "How long keys work after a sign-in; 30 by default." }
        same_people: { type: boolean, description: "Whether a new issuer has the same people, with the same `sub`. Required once some have users." }
        people_of: { type: string, description: "Binds the users of this former provider by `sub`." }
    SetStorageClass:
      type: object
      description: "At least one field must be present."
      additionalProperties: false
      properties:
        rs: { type: string, description: "Such as 3+2, or `default`. Rejected if the ring is too small." }
        compression: { type: string, enum: ["default", "none", "lz4", "snappy", "zstd"] }
        pool: { type: string, description: "A pool, or `none` for that of the bucket." }
        force: { type: boolean, description: "Accepts a pool that tolerates fewer node failures." }
    SetTarget:
      type: object
      additionalProperties: false
      properties:
        url: { type: string, description: "A new target needs it. Its scheme selects the type." }
        format: { type: string, enum: ["aws", "minio"] }
        accounts: { type: array, items: { type: string }, description: "Names or ids of the accounts whose buckets may use the target, or `*`." }
        user: { type: string, description: "For s3, the access key." }
        password: { type: string, description: "For s3, the secret key." }
        token: { type: string, description: "An Authorization header, or a NATS or S3 token." }
        signing_secret: { type: string, description: "Of a webhook: `whsec_` and a key in base64." }
        ca: { type: string, description: "PEM. Only NATS then also trusts system CAs." }
        client_cert: { type: string, description: "PEM." }
        client_key: { type: string, description: "PEM." }
        batch: { type: integer, minimum: 0, description: "The most records in one request to a webhook." }
        skip_statuses: { type: array, items: { type: integer, minimum: 0 }, description: "Besides 413, the statuses with which a webhook rejects an event permanently." }
        concurrency: { type: integer, minimum: 0, description: "The most messages in flight. 0: the default." }
        timeout_seconds: { type: integer, minimum: 0, description: "For an acknowledgement. 0: the default." }
        replace: { type: boolean, description: "Changes the target if it exists." }
    ShardCounts:
      type: object
      required: [before, after]
      properties:
        before: { type: integer, minimum: 0 }
        after: { type: integer, minimum: 0 }
    ShardPlacement:
      type: object
      required: [index, role, node, zone, state]
      properties:
        index: { type: integer, minimum: 0, description: "In the chunk; data shards come first." }
        role: { type: string, enum: ["data", "parity"] }
        node: { type: string }
        zone: { type: string }
        drive: { type: string, description: "The path in the node's configuration, if known." }
        state: { type: string, enum: ["ok", "empty", "missing", "damaged", "node_down", "unknown"], description: "`empty`: the chunk is too short to have bytes in this shard. `unknown`: the node is up, but did not report the shard." }
    ShardScan:
      type: object
      description: "A node that is comparing its drives with the metadata."
      required: [node, percent, missing_shards]
      properties:
        node: { type: string }
        percent: { type: number }
        missing_shards: { type: integer, minimum: 0, description: "Found so far." }
    ShareLink:
      type: object
      required: [url, expires_ms]
      properties:
        url: { type: string }
        expires_ms: { type: integer }
    SharedSetting:
      type: object
      required: [key, value, origin, exceptions]
      properties:
        key: { type: string, description: "As in the configuration file, such as s3.trusted_proxies." }
        value: { type: string, description: "What a joining node inherits. Omits a webhook's path and token." }
        origin: { type: string, description: "`default`, `cluster set`, or the node whose configuration supplies it." }
        exceptions: { type: array, items: { $ref: "#/components/schemas/NodeSetting" }, description: "The nodes that have another value." }
    SharedSettingList:
      type: object
      required: [shared_settings]
      properties:
        shared_settings: { type: array, items: { $ref: "#/components/schemas/SharedSetting" } }
    SignIn:
      type: object
      additionalProperties: false
      required: [access_key_id, secret_access_key]
      properties:
        access_key_id: { type: string }
        secret_access_key: { type: string }
    SignInProvider:
      type: object
      required: [id, name]
      properties:
        id: { type: string }
        name: { type: string }
    Slot:
      type: object
      required: [slot, node, name, weight, zone]
      properties:
        slot: { type: integer, minimum: 0 }
        node: { type: string }
        name: { type: string }
        weight: { type: integer, minimum: 0 }
        zone: { type: string }
        pinned: { type: boolean, description: "True if an operator set the weight. Balancing keeps it." }
    SourceBucketList:
      type: object
      required: [buckets]
      properties:
        buckets: { type: array, items: { type: string } }
    Space:
      type: object
      description: "The file systems of the drives and data directories, each counted once, as `df` shows them."
      required: [size_bytes, used_bytes, parts, missing]
      properties:
        size_bytes: { type: integer, minimum: 0 }
        used_bytes: { type: integer, minimum: 0 }
        parts: { type: object, additionalProperties: { type: integer, minimum: 0 }, description: "The bytes of objects, old_versions, trash, retained_versions, open_uploads, parity, metadata, reclaimable and other_files, after compression. Their sum is `used_bytes`. New parts may be added." }
        missing: { type: array, items: { type: string }, description: "What is not counted, as NODE or NODE:DRIVE, because it is down or runs an older release." }
    SsoPeople:
      type: object
      required: [provider, users]
      properties:
        provider: { type: string, description: "Its issuer, or its id if it was deleted." }
        users: { type: integer, minimum: 0 }
    SsoSettings:
      type: object
      description: "A field that is present replaces the stored value. A new URL keeps the client secret only for the same people."
      additionalProperties: false
      properties:
        url: { type: string, description: "The issuer. Required at first, like `client_id`." }
        client_id: { type: string }
        client_secret: { type: string, description: "Empty for a public client. Never returned." }
        display_name: { type: string, description: "On the sign-in button." }
        scopes: { type: string, description: "Separated by spaces; empty selects them." }
        claim: { type: string, description: "Lists a person's groups; `groups` by default." }
        key_days: { type: integer, minimum: 0, description: "How long keys work after a sign-in; 30 by default." }
    SsoStatus:
      type: object
      required: [from_minio_variables, redirect_uri, groups, former_people, skipped_policies]
      properties:
        settings: { $ref: "#/components/schemas/SsoSettings", description: "Absent if single sign-on is off." }
        from_minio_variables: { type: boolean }
        redirect_uri: { type: string, description: "Of the responding node; empty if its console is off." }
        groups: { type: object, additionalProperties: { type: string }, description: "The provider's group, by the name of the local one." }
        problem: { type: string, description: "Why the responding node cannot use the provider." }
        has_client_secret: { type: boolean }
        people: { $ref: "#/components/schemas/SsoPeople", description: "Those whom a change of the issuer concerns." }
        former_people: { type: array, items: { $ref: "#/components/schemas/SsoPeople" }, description: "They cannot sign in, and their keys are suspended." }
        skipped_policies: { type: array, items: { type: string }, description: "With MinIO's variables: a claim with one of these missing policies rejects the sign-in." }
        rejects_unknown_values: { type: boolean, description: "Any value without a policy or group does." }
        kept_users: { type: integer, minimum: 0, description: "This request bound them to the provider." }
        released_users: { type: integer, minimum: 0, description: "This request left them with a former one." }
    StagedRing:
      type: object
      required: [epoch, algorithm, vnodes, slots, version, sum]
      properties:
        epoch: { type: integer, minimum: 0 }
        algorithm: { type: integer, minimum: 0 }
        vnodes: { type: integer, minimum: 0, description: "Per slot of weight 100." }
        slots: { type: array, items: { $ref: "#/components/schemas/Slot" } }
        version: { type: integer, minimum: 0, description: "Unique among all staged rings." }
        sum: { type: string, description: "A checksum of the change." }
    StandbyBucket:
      type: object
      required: [bucket, phase, versions_copied, bytes_copied, failed, skipped, retained_versions, retained_bytes, error, inexact, diverged]
      properties:
        bucket: { type: string }
        phase: { type: string, enum: ["copying", "following", "listing", "deleted"], description: "A bucket is `listing` while it compares listings, and `deleted` if the source no longer has it." }
        complete_until_ms: { type: integer, description: "Absent until the first copy is complete." }
        percent: { type: number, description: "Of the current pass over the listing." }
        versions_copied: { type: integer, minimum: 0 }
        bytes_copied: { type: integer, minimum: 0 }
        failed: { type: integer, minimum: 0, description: "Keys that await a retry. They hold `complete_until_ms`." }
        skipped: { type: integer, minimum: 0, description: "Versions that cannot be copied. They do not hold it." }
        retained_versions: { type: integer, minimum: 0, description: "Deleted or replaced at the source, and kept here." }
        retained_bytes: { type: integer, minimum: 0 }
        error: { type: string, description: "Why the bucket cannot continue. It is retried." }
        verification: { $ref: "#/components/schemas/StandbyVerification" }
        inexact: { type: integer, minimum: 0, description: "After a promotion, and in its dry run: the number of problems of the kind `inexact`." }
        promotion: { $ref: "#/components/schemas/StandbyPromotion", description: "Only in the dry run of a promotion." }
        diverged: { type: integer, minimum: 0, description: "Retained versions that the other site may lack." }
    StandbyContact:
      type: object
      description: "A cluster that follows this one, by its last report."
      required: [id, state, contact_ms, degraded, source_rolled_back]
      properties:
        id: { type: string, description: "Its `cluster_id`." }
        state: { type: string, enum: ["copying", "following", "lagging", "failing", "paused", "silent", "unknown"] }
        contact_ms: { type: integer, description: "Since 1970. A standby reports once a minute." }
        complete_until_ms: { type: integer }
        degraded: { type: boolean, description: "It makes this cluster degraded." }
        source_rolled_back: { type: boolean, description: "It is paused because this cluster has gone back in time." }
    StandbyLimits:
      type: object
      description: "A request changes only the fields that it contains."
      properties:
        bytes_per_second: { type: integer, minimum: 0, description: "0 is unlimited." }
        requests_per_node: { type: integer, minimum: 0, description: "Concurrent requests, from 1 to 256." }
    StandbyProblem:
      type: object
      description: "Something that is not here as it is at the source."
      required: [bucket, kind, key, version_id, detail]
      properties:
        bucket: { type: string, description: "Empty for an identity." }
        kind: { type: string, enum: ["skipped", "failed", "changed", "content", "setting", "identity", "bucket", "inexact", "diverged"] }
        key: { type: string, description: "The object key, or the name of the setting or identity." }
        version_id: { type: string }
        detail: { type: string }
        rules: { type: string, description: "The source's XML, if a promotion has dropped rules of it." }
    StandbyProblemPage:
      type: object
      required: [problems, truncated]
      properties:
        problems: { type: array, items: { $ref: "#/components/schemas/StandbyProblem" } }
        truncated: { type: boolean, description: "Further problems exist." }
    StandbyPromotion:
      type: object
      description: "How a promotion would return a bucket to its complete time. Versions include delete markers."
      required: [to_ms, hidden_versions, hidden_bytes, returning_versions, changed_attributes, truncated]
      properties:
        to_ms: { type: integer }
        hidden_versions: { type: integer, minimum: 0, description: "Written later. They become retained versions." }
        hidden_bytes: { type: integer, minimum: 0 }
        returning_versions: { type: integer, minimum: 0, description: "Deleted or replaced later." }
        changed_attributes: { type: integer, minimum: 0, description: "Versions whose tags or lock changed later." }
        truncated: { type: boolean, description: "Counting timed out, so these are lower bounds." }
    StandbyRetention:
      type: object
      additionalProperties: false
      required: [keep_deleted_seconds]
      properties:
        keep_deleted_seconds: { type: integer, minimum: 0 }
    StandbyRole:
      type: object
      description: "This cluster as a standby."
      required: [source, state]
      properties:
        source: { type: string, description: "The endpoint." }
        state: { type: string, description: "As in `GET /v1/standby`." }
        complete_until_ms: { type: integer }
    StandbyStatus:
      type: object
      required: [state, time_ms, endpoint, all_buckets, feed, identities, keep_deleted_seconds, limits, started_ms, pause_reason, error, bytes_per_second, failed, skipped, retained_versions, retained_bytes, verify_id, buckets, problems, degraded, standbys, source_rolled_back]
      properties:
        state: { type: string, enum: ["none", "copying", "following", "failing", "paused", "rewinding", "resuming", "promoting", "stopping", "promoted", "stopped", "demoted"] }
        time_ms: { type: integer, description: "The clock of the responding node." }
        endpoint: { type: string }
        all_buckets: { type: boolean, description: "It also follows the source's new buckets." }
        feed: { type: boolean, description: "It reads the source's change feed. Otherwise it compares listings." }
        identities: { type: boolean, description: "It follows accounts, users, keys, roles and policies." }
        keep_deleted_seconds: { type: integer, minimum: 0 }
        limits: { $ref: "#/components/schemas/StandbyLimits" }
        started_ms: { type: integer }
        ended_ms: { type: integer }
        complete_until_ms: { type: integer, description: "Every key that is not skipped has the source's state of this time, or a later one. Absent while the first copy is incomplete, and while a rewind is being made or undone." }
        earliest_rewind_ms: { type: integer }
        rewound_to_ms: { type: integer }
        undelete_after_ms: { type: integer, description: "The earliest complete time to which a promotion returns, or has returned, a bucket." }
        pause_reason: { type: string }
        error: { type: string, description: "Why it cannot continue. It is retried." }
        bytes_per_second: { type: integer, minimum: 0, description: "Read from the source in the last seconds." }
        failed: { type: integer, minimum: 0, description: "The sum of all buckets, as are the next three." }
        skipped: { type: integer, minimum: 0 }
        retained_versions: { type: integer, minimum: 0 }
        retained_bytes: { type: integer, minimum: 0 }
        verify_id: { type: integer, minimum: 0, description: "Of the last request for a comparison." }
        buckets: { type: array, items: { $ref: "#/components/schemas/StandbyBucket" } }
        problems: { type: array, items: { $ref: "#/components/schemas/StandbyProblem" }, description: "At most 200." }
        degraded: { type: boolean, description: "This standby is paused, failing or lagging." }
        standbys: { type: array, items: { $ref: "#/components/schemas/StandbyContact" }, description: "The clusters that follow this one." }
        demoted_ms: { type: integer, description: "Only in the state `demoted`." }
        successor: { type: string, description: "The standby that has announced its promotion since." }
        source_role: { type: string, description: "Only in the response to a promotion. One of: unknown, open, writing, idle, draining, demoted, diverged." }
        source_rolled_back: { type: boolean, description: "It is paused because the source has gone back in time." }
    StandbyVerification:
      type: object
      description: "The last comparison of a bucket with its source."
      required: [id, ended, versions, differences, error]
      properties:
        id: { type: integer, minimum: 0, description: "The `verify_id` of the request." }
        ended: { type: boolean }
        versions: { type: integer, minimum: 0, description: "Compared so far." }
        differences: { type: integer, minimum: 0 }
        error: { type: string, description: "Why it could not compare both sides." }
    StartJob:
      type: object
      required: [kind]
      properties:
        kind: { type: string, enum: ["rs-migrate", "rebalance"] }
        bucket: { type: string, description: "Empty for all buckets." }
    StartOidc:
      type: object
      additionalProperties: false
      required: [provider, redirect_uri]
      properties:
        provider: { type: string }
        redirect_uri: { type: string, description: "The URL of the page." }
        role: { type: string }
    StartScrub:
      type: object
      additionalProperties: false
      properties:
        path: { type: string, description: "The place of a drive. Empty selects all online drives of the node." }
    StartStandby:
      type: object
      description: "If the standby exists, absent options keep their values."
      additionalProperties: false
      required: [source]
      properties:
        source: { $ref: "#/components/schemas/ImportSource" }
        buckets: { type: array, items: { type: string }, description: "Added to the selection. A new standby without any follows all." }
        all_buckets: { type: boolean, description: "Follow all buckets, including future ones." }
        identities: { type: boolean, description: "By default, if the source is a Predastore cluster." }
        keep_deleted_seconds: { type: integer, minimum: 0, description: "By default 30 days." }
        limits: { $ref: "#/components/schemas/StandbyLimits" }
        accept_divergence: { type: boolean, description: "The source may lack versions of this demoted cluster." }
    Status:
      type: object
      required: [cluster_id, state, reasons, warnings, readable, failures_left, drive_failures_left, may_fail, repair_pending, garbage_pending, objects, ring_epoch, write_epoch, rs, leader, term, nodes_up, nodes, tasks, problems, muted, failing_paths, failing_tasks, capacity, node, conversion_pending, misplaced_chunks, standbys]
      properties:
        cluster_id: { type: string }
        state: { type: string, enum: ["healthy", "degraded", "unavailable"], description: "`degraded`: the cluster serves, but needs repair or attention. `unavailable`: some data, or the metadata, cannot be read." }
        reasons: { type: array, items: { type: string }, description: "Why the cluster is not healthy." }
        warnings: { type: array, items: { type: string }, description: "Developing problems, such as a nearly full drive." }
        readable: { type: boolean, description: "Every object is readable through this node." }
        failures_left: { type: integer, minimum: 0, description: "How many more nodes may fail, whichever they are, with all data still readable." }
        drive_failures_left: { type: integer, minimum: 0, description: "The same for drives, apart from a metadata drive that `may_fail` names as an exception." }
        may_fail: { type: string, description: "The same in words, such as \"any 1 node\"." }
        repair_pending: { type: integer, minimum: 0, description: "Chunks with a missing shard." }
        garbage_pending: { type: integer, minimum: 0 }
        objects: { type: integer, minimum: 0, description: "Unknown, and 0, without a metadata quorum." }
        ring_epoch: { type: integer, minimum: 0 }
        write_epoch: { type: integer, minimum: 0 }
        feature_level: { type: integer, minimum: 0 }
        upgrade: { $ref: "#/components/schemas/Upgrade" }
        lifecycle: { $ref: "#/components/schemas/LifecycleOverview", description: "Absent if no bucket has enabled rules." }
        rs: { type: string, description: "DATA+PARITY, such as 2+1." }
        leader: { type: [string, "null"], description: "The name of the Raft leader." }
        term: { type: integer, minimum: 0 }
        nodes_up: { type: integer, minimum: 0 }
        nodes: { type: array, items: { $ref: "#/components/schemas/NodeStatus" } }
        tasks: { type: array, items: { $ref: "#/components/schemas/TaskStatus" }, description: "The periodic tasks of the responding node." }
        certificate_renewal_problem: { type: string, description: "Why the responding node cannot renew its certificate; empty if it can, or if no renewal is due." }
        s3_certificate_ends_ms: { type: integer, description: "The expiry of the responding node's S3 certificate, since 1970. Absent without HTTPS." }
        drive_rebuild_seconds: { type: integer, minimum: 0, description: "The expected time to rebuild the fullest drive while clients are active. Absent without shards." }
        drive_rebuild_fits: { type: boolean, description: "Whether the other drives have space to rebuild any one drive. Otherwise some of its shards wait for its replacement. Absent without shards." }
        problems: { type: array, items: { $ref: "#/components/schemas/Problem" }, description: "Each cause precedes its consequences. The cause of the most severe problem is first." }
        muted: { type: array, items: { $ref: "#/components/schemas/Problem" }, description: "Omitted from `problems`, `reasons` and `warnings`." }
        failing_paths: { type: array, items: { $ref: "#/components/schemas/FailingPath" } }
        failing_tasks: { type: array, items: { $ref: "#/components/schemas/FailingTask" } }
        complete: { type: boolean, description: "Every node that is known to run has reported its own view." }
        capacity: { $ref: "#/components/schemas/Capacity" }
        node: { type: string, description: "The name of the responding node." }
        zone_failures_left: { type: integer, minimum: 0, description: "How many whole zones may fail, whichever they are. Absent if the ring names no zone." }
        conversion_pending: { type: integer, minimum: 0, description: "Keys that were written with a narrower scheme." }
        misplaced_chunks: { type: integer, minimum: 0, description: "Chunks with too many shards in one zone." }
        file_system_failures_left: { type: integer, minimum: 0, description: "How many file systems may fail. Present only if that is less than `drive_failures_left`, because drives share a file system." }
        journal: { $ref: "#/components/schemas/JournalStatus", description: "Absent if the leader has not reported one." }
        notifications: { $ref: "#/components/schemas/NotificationStatus", description: "Absent if unknown, or never used." }
        standby: { $ref: "#/components/schemas/StandbyRole", description: "Present while this cluster is a standby." }
        standbys: { type: array, items: { $ref: "#/components/schemas/StandbyContact" }, description: "The clusters that follow this one." }
        minio_files: { $ref: "#/components/schemas/MinioFiles", description: "Only those of the responding node." }
        time: { $ref: "#/components/schemas/TimeStatus", description: "Absent while the safe time follows the clock." }
        pools: { type: array, items: { $ref: "#/components/schemas/PoolStatus" }, description: "Absent in a cluster without pools, and without a quorum." }
        tolerance: { $ref: "#/components/schemas/Tolerance", description: "Absent while the cluster waits for an upgrade." }
        space: { $ref: "#/components/schemas/Space", description: "Absent without a quorum." }
        standing: { type: string, enum: ["isolated", "removed"], description: "Present if the responding node cannot judge the cluster. The other fields then describe only what this node can serve, and another node has the cluster's state." }
    StorageClass:
      type: object
      required: [name, rs, compression]
      properties:
        name: { type: string }
        rs: { type: string, description: "DATA+PARITY, or `default` for the scheme of the bucket." }
        compression: { type: string, enum: ["default", "none", "lz4", "snappy", "zstd"], description: "The default is the compression of the bucket." }
        pool: { type: string, description: "Absent for the pool of the bucket." }
    StorageClassList:
      type: object
      required: [classes]
      properties:
        classes: { type: array, items: { $ref: "#/components/schemas/StorageClass" }, description: "All classes that clients can use." }
    StoredTarget:
      type: object
      required: [name, type, arn, minio_arn, address, format, accounts, credentials, batch, skip_statuses, buckets, delivery, created]
      properties:
        name: { type: string }
        type: { type: string, enum: ["webhook", "kafka", "nats", "amqp", "redis", "s3"] }
        arn: { type: string, description: "For rules. A final `*` stands for the rest of a bucket name." }
        minio_arn: { type: string, description: "The form that `mc event add` expects. Empty for s3." }
        address: { type: string, description: "The URL without a webhook's path and query, which may be secret." }
        format: { type: string, enum: ["aws", "minio"] }
        accounts: { type: array, items: { type: string }, description: "Names, or `*`." }
        credentials: { type: array, items: { type: string }, description: "The names of those that are set, such as `token`." }
        batch: { type: integer, minimum: 0 }
        skip_statuses: { type: array, items: { type: integer, minimum: 0 } }
        concurrency: { type: integer, minimum: 0, description: "Absent for the default." }
        timeout_seconds: { type: integer, minimum: 0, description: "Absent for the default." }
        buckets: { type: integer, minimum: 0, description: "The number of its subscriptions or replication destinations." }
        delivery: { $ref: "#/components/schemas/DeliveryState", description: "Of these subscriptions." }
        created: { type: boolean }
        signing_secret: { type: string, description: "Only if this request has generated it." }
    Subscription:
      type: object
      description: "The events of one bucket for one target. It exists while it has rules or pending events."
      required: [pending, oldest_age_ms, delivered, rejected, lost, bucket, target, has_rules, bucket_deleted, full, refuses_when_full]
      properties:
        pending: { type: integer, minimum: 0, description: "Events that await an acknowledgement." }
        oldest_age_ms: { type: integer, minimum: 0, description: "Of the pending events." }
        delivered: { type: integer, minimum: 0 }
        rejected: { type: integer, minimum: 0, description: "Skipped, because the target rejected them permanently." }
        lost: { type: integer, minimum: 0, description: "Dropped from a full backlog, or discarded by an operator." }
        last_gap_ms: { type: integer, description: "The last rejection or loss, since 1970." }
        last_error: { type: string, description: "Absent while deliveries succeed." }
        failing_since_ms: { type: integer, description: "Since 1970." }
        bucket: { type: string }
        target: { type: string }
        has_rules: { type: boolean }
        bucket_deleted: { type: boolean }
        full: { type: boolean, description: "The bucket's backlog has reached its limit." }
        refuses_when_full: { type: boolean, description: "Writes then fail; otherwise the oldest events are lost." }
    TargetDetails:
      type: object
      required: [name, type, arn, minio_arn, address, format, accounts, credentials, batch, skip_statuses, buckets, delivery]
      properties:
        name: { type: string }
        type: { type: string, enum: ["webhook", "kafka", "nats", "amqp", "redis", "s3"] }
        arn: { type: string, description: "For rules. A final `*` stands for the rest of a bucket name." }
        minio_arn: { type: string, description: "The form that `mc event add` expects. Empty for s3." }
        address: { type: string, description: "The URL without a webhook's path and query, which may be secret." }
        format: { type: string, enum: ["aws", "minio"] }
        accounts: { type: array, items: { type: string }, description: "Names, or `*`." }
        credentials: { type: array, items: { type: string }, description: "The names of those that are set, such as `token`." }
        batch: { type: integer, minimum: 0 }
        skip_statuses: { type: array, items: { type: integer, minimum: 0 } }
        concurrency: { type: integer, minimum: 0, description: "Absent for the default." }
        timeout_seconds: { type: integer, minimum: 0, description: "Absent for the default." }
        buckets: { type: integer, minimum: 0, description: "The number of its subscriptions or replication destinations." }
        delivery: { $ref: "#/components/schemas/DeliveryState", description: "Of these subscriptions." }
    TargetList:
      type: object
      required: [targets, subscriptions, truncated]
      properties:
        targets: { type: array, items: { $ref: "#/components/schemas/TargetDetails" } }
        subscriptions: { type: array, items: { $ref: "#/components/schemas/Subscription" }, description: "At most 1,000, the oldest backlog first." }
        truncated: { type: boolean, description: "There are more subscriptions." }
    TargetName:
      type: object
      required: [name, type, arn, minio_arn]
      properties:
        name: { type: string }
        type: { type: string, enum: ["webhook", "kafka", "nats", "amqp", "redis", "s3"] }
        arn: { type: string, description: "For rules. A final `*` stands for the rest of a bucket name." }
        minio_arn: { type: string, description: "The form that `mc event add` expects. Empty for s3." }
    TargetSettings:
      type: object
      description: "A field that is present replaces the stored value, and an empty string removes it."
      additionalProperties: false
      properties:
        url: { type: string, description: "A new target needs it. Its scheme selects the type." }
        format: { type: string, enum: ["aws", "minio"] }
        accounts: { type: array, items: { type: string }, description: "Names or ids of the accounts whose buckets may use the target, or `*`." }
        user: { type: string, description: "For s3, the access key." }
        password: { type: string, description: "For s3, the secret key." }
        token: { type: string, description: "An Authorization header, or a NATS or S3 token." }
        signing_secret: { type: string, description: "Of a webhook: `whsec_` and a key in base64." }
        ca: { type: string, description: "PEM. Only NATS then also trusts system CAs." }
        client_cert: { type: string, description: "PEM." }
        client_key: { type: string, description: "PEM." }
        batch: { type: integer, minimum: 0, description: "The most records in one request to a webhook." }
        skip_statuses: { type: array, items: { type: integer, minimum: 0 }, description: "Besides 413, the statuses with which a webhook rejects an event permanently." }
        concurrency: { type: integer, minimum: 0, description: "The most messages in flight. 0: the default." }
        timeout_seconds: { type: integer, minimum: 0, description: "For an acknowledgement. 0: the default." }
    TargetTest:
      type: object
      required: [delivered, node, leader, duration_ms, warnings]
      properties:
        delivered: { type: boolean }
        error: { type: string }
        node: { type: string, description: "The name of the sender." }
        leader: { type: boolean, description: "The sender is the node that delivers events." }
        duration_ms: { type: integer, minimum: 0 }
        warnings: { type: array, items: { type: string }, description: "For s3: what replicas would lack." }
    TaskStatus:
      type: object
      required: [name, interval_ms, enabled]
      properties:
        name: { type: string }
        interval_ms: { type: integer }
        enabled: { type: boolean, description: "Some tasks run only on the leader." }
        last_error: { type: string }
    TestReplicationRule:
      type: object
      additionalProperties: false
      properties:
        id: { type: string }
        index: { type: integer, minimum: 0, description: "Without `id`, the rule's position in the bucket's configuration." }
    TestTarget:
      type: object
      additionalProperties: false
      properties:
        leader_only: { type: boolean, description: "Any other node returns 503 and sends nothing." }
        bucket: { type: string, description: "For an s3 target that covers several buckets." }
    TimeConfirmation:
      type: object
      additionalProperties: false
      required: [date]
      properties:
        date: { type: string, description: "Today's date in UTC, as YYYY-MM-DD. Must match the clock." }
    TimePlan:
      type: object
      required: [clock_ms, safe_time_ms, waiting, buckets, idle_uploads, idle_uploads_partial]
      properties:
        clock_ms: { type: integer }
        safe_time_ms: { type: integer }
        waiting: { type: boolean, description: "If false, there is nothing to confirm." }
        buckets: { type: array, items: { $ref: "#/components/schemas/BucketExpiry" }, description: "Only those in which something may be due." }
        next_after: { type: string, description: "Absent on the last page." }
        idle_uploads: { type: integer, minimum: 0, description: "Aborted by the cluster's upload expiry. On the first page." }
        idle_uploads_partial: { type: boolean, description: "There are too many uploads to count completely." }
    TimePlanRequest:
      type: object
      additionalProperties: false
      required: [date]
      properties:
        date: { type: string, description: "Today's date in UTC, as YYYY-MM-DD. Must match the clock." }
        after: { type: string, description: "The `next_after` of the previous page." }
    TimeStatus:
      type: object
      description: "A jump of the clock, or an outage, that the safe time has skipped. Times are since 1970."
      required: [clock_ms, safe_time_ms, wait_ends_ms]
      properties:
        clock_ms: { type: integer }
        safe_time_ms: { type: integer, description: "Locks end and objects expire by the earlier of both times." }
        wait_ends_ms: { type: integer, description: "By the clock, if the cluster keeps running." }
    Tolerance:
      type: object
      description: "The further failures that would leave all data readable."
      required: [drive, disk, node]
      properties:
        drive: { $ref: "#/components/schemas/DomainTolerance" }
        disk: { $ref: "#/components/schemas/DomainTolerance", description: "Drives on one disk fail together." }
        node: { $ref: "#/components/schemas/DomainTolerance" }
        zone: { $ref: "#/components/schemas/DomainTolerance", description: "Absent if the ring names no zone." }
        summary: { type: string, description: "Such as \"any 1 node\". Absent if nothing may fail." }
        reason: { type: string, description: "Why the layout allows no more. Absent after a fault." }
    TopologyChange:
      type: object
      description: "A completed change or, with `dry_run`, its plan."
      properties:
        job: { type: integer, minimum: 0, description: "The job that moves the data." }
        dry_run: { type: boolean }
        moves: { $ref: "#/components/schemas/Moves" }
        failures_during: { type: integer, description: "Node failures tolerated while data moves." }
        failures_after: { type: integer }
        ring: { $ref: "#/components/schemas/Ring" }
        objections: { type: array, items: { $ref: "#/components/schemas/Objection" } }
        refused: { type: boolean, description: "Whether the change would be rejected." }
        notes: { type: array, items: { type: string } }
        node: { type: string }
        state: { type: string, enum: ["active", "draining", "departed"] }
        epoch: { type: integer, minimum: 0 }
    TraceGap:
      type: object
      required: [node, reason]
      properties:
        node: { type: string }
        reason: { type: string }
    TracePage:
      type: object
      required: [cursor, requests, dropped, has_more, gaps]
      properties:
        cursor: { type: string, description: "For the next request, to any node, within 10 s." }
        requests: { type: array, items: { $ref: "#/components/schemas/TracedRequest" }, description: "Since the previous response, oldest first." }
        dropped: { type: integer, minimum: 0, description: "Matching requests since then that overflowed a node's queue." }
        has_more: { type: boolean, description: "More requests are queued: poll again immediately." }
        gaps: { type: array, items: { $ref: "#/components/schemas/TraceGap" }, description: "Nodes from which an unknown number of requests is missing." }
    TraceQuery:
      type: object
      description: "A request must match all filters that are set."
      additionalProperties: false
      properties:
        cursor: { type: string, description: "From the previous response. Empty starts a trace. Start a new trace when a filter changes." }
        node: { type: string, description: "A name." }
        bucket: { type: string }
        prefix: { type: string, description: "Of the key." }
        user: { type: string, description: "As in the response, or an access key id." }
        operation: { type: string, description: "Such as GetObject, in any case." }
        errors_only: { type: boolean, description: "Status 400 and above." }
        min_duration_ms: { type: integer, minimum: 0 }
    TracedRequest:
      type: object
      description: "A finished S3 request, without its query string and headers."
      required: [time_ms, node, request_id, operation, method, bucket, key, user, access_key_id, client, status, error, duration_us, received_bytes, sent_bytes]
      properties:
        time_ms: { type: integer, description: "When it finished, since 1970." }
        node: { type: string }
        request_id: { type: string }
        operation: { type: string, description: "Empty if the request matched no operation." }
        method: { type: string }
        bucket: { type: string }
        key: { type: string }
        user: { type: string, description: "The user or role, `root`, or empty if the request was not authenticated." }
        access_key_id: { type: string, description: "Also of a rejected request, if the key exists." }
        client: { type: string, description: "The address." }
        status: { type: integer, minimum: 0 }
        error: { type: string, description: "The S3 error code, such as NoSuchKey." }
        duration_us: { type: integer, minimum: 0 }
        received_bytes: { type: integer, minimum: 0 }
        sent_bytes: { type: integer, minimum: 0 }
        reason: { type: string, description: "Why it failed. Older releases report none." }
        policy_details: { type: string, description: "The deciding policy and statement. Only for callers who may read that policy." }
        key_owner: { type: string, description: "The user of a key that failed to authenticate." }
        is_anonymous: { type: boolean, description: "True if the request had no signature." }
        access_test: { $ref: "#/components/schemas/AccessTest", description: "Of a denied S3 request whose caller is known." }
    Trash:
      type: object
      description: "The deleted and overwritten versions that a bucket keeps. Times are since 1970."
      required: [name, bucket, keep_deleted_seconds, versions, bytes, account_id]
      properties:
        name: { type: string, description: "The `{name}` of this trash in paths: the bucket's name, or NAME@ID if the bucket is deleted." }
        bucket: { type: string, description: "The name that the bucket has or had." }
        deleted_ms: { type: integer, description: "Present if the bucket is deleted." }
        keep_deleted_seconds: { type: integer, minimum: 0, description: "For later deletions; 0 is off." }
        versions: { type: integer, minimum: 0 }
        bytes: { type: integer, minimum: 0, description: "Without parity." }
        restorable_from_ms: { type: integer, description: "From this time on, the trash has every version. Absent while the bucket has no period." }
        account: { type: string, description: "The name of the owner." }
        account_id: { type: string }
    TrashList:
      type: object
      required: [trashes, default_keep_deleted_seconds]
      properties:
        trashes: { type: array, items: { $ref: "#/components/schemas/Trash" }, description: "Sorted by bucket name, and then by the time of deletion." }
        default_keep_deleted_seconds: { type: integer, minimum: 0, description: "Of new buckets; 0 is off." }
    TrashPage:
      type: object
      required: [trash, versions]
      properties:
        trash: { $ref: "#/components/schemas/Trash" }
        versions: { type: array, items: { $ref: "#/components/schemas/KeptVersion" }, description: "Sorted by key. A page can be empty." }
        next_token: { type: string, description: "Absent on the last page." }
    UndeclaredResources:
      type: object
      required: [kind, names, count]
      properties:
        kind: { type: string, enum: ["keys", "users", "groups", "policies", "buckets", "lifecycle rules"] }
        names: { type: array, items: { type: string }, description: "The first ten. A rule is BUCKET/ID." }
        count: { type: integer, minimum: 0 }
    UnmuteRequest:
      type: object
      additionalProperties: false
      properties:
        code: { type: string }
        resource: { type: string, description: "By default, all." }
    UnreadableObject:
      type: object
      required: [key, cause]
      properties:
        key: { type: string }
        cause: { type: string }
    UnreplicatedObject:
      type: object
      required: [target, destination_bucket, key, version_id, state, error]
      properties:
        target: { type: string }
        destination_bucket: { type: string }
        key: { type: string }
        version_id: { type: string }
        state: { type: string, enum: ["failed", "skipped"] }
        error: { type: string }
    UnrestoredKey:
      type: object
      required: [key, reason]
      properties:
        key: { type: string }
        reason: { type: string }
    Upgrade:
      type: object
      required: [waits_for, held]
      properties:
        next_level: { type: integer, minimum: 0, description: "A higher level that all nodes support." }
        seconds_left: { type: integer, description: "Until the level rises automatically." }
        waits_for: { type: array, items: { type: string }, description: "Nodes that do not support the next level." }
        held: { type: boolean, description: "By an operator." }
        requested: { type: boolean, description: "Present after `--upgrade now`: the level rises as soon as all nodes support a higher one." }
    Upkeep:
      type: object
      description: "Drive maintenance since the process started."
      required: [swept_shards, swept_bytes, sweeps, reconciles, reconciling, reconciled_chunks, reconcile_expected_chunks, missing_shards, rolled_back_drives]
      properties:
        swept_shards: { type: integer, minimum: 0, description: "Orphaned shards deleted." }
        swept_bytes: { type: integer, minimum: 0 }
        sweeps: { type: integer, minimum: 0, description: "Completed passes." }
        reconciles: { type: integer, minimum: 0, description: "Completed passes." }
        reconciling: { type: boolean }
        reconciled_chunks: { type: integer, minimum: 0, description: "In the current or last pass." }
        reconcile_expected_chunks: { type: integer, minimum: 0, description: "From the previous pass; 0 if unknown." }
        missing_shards: { type: integer, minimum: 0, description: "Queued for repair by the current or last pass." }
        rolled_back_drives: { type: integer, minimum: 0, description: "Stale drives that are not reconciled yet." }
    UsageEntry:
      type: object
      description: "Sizes are those that clients see: before compression, and without parity."
      required: [name, bytes, objects, object_bytes, noncurrent_versions, noncurrent_bytes, delete_markers, part_bytes]
      properties:
        name: { type: string, description: "A key, or a folder with its final slash. It includes the prefix." }
        bytes: { type: integer, minimum: 0, description: "The sum of the other sizes." }
        objects: { type: integer, minimum: 0 }
        object_bytes: { type: integer, minimum: 0 }
        noncurrent_versions: { type: integer, minimum: 0, description: "Without delete markers." }
        noncurrent_bytes: { type: integer, minimum: 0 }
        delete_markers: { type: integer, minimum: 0 }
        part_bytes: { type: integer, minimum: 0, description: "Of incomplete multipart uploads. Only in `total`." }
        trash_bytes: { type: integer, minimum: 0, description: "Only in the output of `predastore du` for whole buckets. Absent if the trash is empty." }
    UsageQuery:
      type: object
      additionalProperties: false
      properties:
        prefix: { type: string }
        limit: { type: integer, minimum: 0, description: "Of the entries, from 1 to 200. The default is 20." }
        resume: { type: string, description: "The `next` of the previous response for this prefix and limit, to continue its count." }
    UserSettings:
      type: object
      description: "A field that is present replaces the stored value."
      additionalProperties: false
      properties:
        policy: { type: string, description: "The inline policy `permissions`; empty removes it." }
        policies: { type: array, items: { type: string }, description: "Names of managed policies." }
        sso_group: { type: string, description: "Only for a group: the provider's group whose people join it. Empty ends the mapping." }
        groups: { type: array, items: { type: string } }
        requests_per_second: { type: integer, minimum: 0, description: "Per node; 0 is unlimited." }
        bytes_per_second: { type: integer, minimum: 0, description: "Per node; 0 is unlimited." }
        enabled: { type: boolean, description: "False suspends all keys of the user, and ends its sessions." }
    VerifyReplication:
      type: object
      description: "Must select one destination."
      additionalProperties: false
      properties:
        target: { type: string, description: "Default: all." }
        destination_bucket: { type: string, description: "Default: all." }
        token: { type: string, description: "From the previous page." }
    VerifyStandby:
      type: object
      additionalProperties: false
      properties:
        buckets: { type: array, items: { type: string }, description: "Empty for all." }
        level: { type: string, enum: ["listing", "metadata", "bytes"] }
