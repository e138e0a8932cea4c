openapi: 3.1.0
info:
  title: Predastore administration
  version: "1"
  description: |
    Every node serves this on its administration port (7800 by default), over TLS 1.2 or 1.3. Both sides show a certificate of
    the cluster's authority; the handshake refuses a client without one. `x-audience` says whose certificates may use a route:
    `everyone` of the cluster, `its-node` (the one that the path names by its id), `serving-node` (the node that serves the request),
    or `operators`, who may use all. Others get 403,
    but nodes may do what operators may as long as `admin` of /v1/cluster is `nodes`. Any node answers for the whole cluster, as it sees it
    at that moment: it asks every other node, and one that does not answer within 1.5 s counts as down.
paths:
  /v1/status:
    get:
      x-audience: everyone
      summary: The state of the cluster, its nodes, its data and its repair work
      operationId: getStatus
      responses:
        "200":
          description: Also while the cluster is degraded or unavailable; see `state`.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Status" }
  /v1/keys:
    get:
      x-audience: operators
      summary: The access keys of S3, without their secrets
      operationId: listKeys
      responses:
        "200":
          description: In order of ids.
          content:
            application/json:
              schema:
                type: object
                required: [keys]
                properties:
                  keys: { type: array, items: { $ref: "#/components/schemas/Key" } }
        default: { $ref: "#/components/responses/Error" }
    post:
      x-audience: operators
      summary: Make an access key
      operationId: createKey
      requestBody:
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                description: { type: string, maxLength: 256 }
      responses:
        "201":
          description: Durable, and good everywhere within 5 s. The secret is in this answer and in no other.
          content: { application/json: { schema: { $ref: "#/components/schemas/KeyWithSecret" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/jobs:
    get:
      x-audience: operators
      summary: The background jobs of the cluster, in order of ids
      operationId: listJobs
      responses:
        "200":
          description: Those that are active, and the last that ended.
          content: { application/json: { schema: { $ref: "#/components/schemas/Jobs" } } }
        default: { $ref: "#/components/responses/Error" }
    post:
      x-audience: operators
      summary: Start a job
      operationId: startJob
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties:
                kind: { type: string, enum: [rs-migrate, rebalance] }
                bucket: { type: string, description: Empty means all of them. }
      responses:
        "200":
          description: The job, which begins within a second or two.
          content: { application/json: { schema: { $ref: "#/components/schemas/Job" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/jobs/rate:
    put:
      x-audience: operators
      summary: How many bytes a second all jobs may move together
      operationId: setJobRate
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties: { bytes_per_second: { type: integer, minimum: 0 } }
      responses:
        "200": { description: It is in force within a few seconds; 0 is without a limit. }
        default: { $ref: "#/components/responses/Error" }
  /v1/jobs/{id}/{verb}:
    post:
      x-audience: operators
      summary: Pause, resume, cancel or retry a job
      operationId: changeJob
      parameters:
        - { name: id, in: path, required: true, schema: { type: integer } }
        - { name: verb, in: path, required: true, schema: { type: string, enum: [pause, resume, cancel, retry] } }
      responses:
        "200":
          description: The job as it is now.
          content: { application/json: { schema: { $ref: "#/components/schemas/Job" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/heal:
    get:
      x-audience: operators
      summary: How the repair of what is missing or damaged goes
      operationId: getHeal
      responses:
        "200":
          description: As the node that leads knows it.
          content: { application/json: { schema: { $ref: "#/components/schemas/Heal" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/heal/{verb}:
    post:
      x-audience: operators
      summary: Pause or resume healing, or have all drives looked through and heal what they lack
      operationId: changeHeal
      parameters:
        - { name: verb, in: path, required: true, schema: { type: string, enum: [start, pause, resume] } }
      responses:
        "200":
          description: How it goes now. A pause is in force within a second or two.
          content: { application/json: { schema: { $ref: "#/components/schemas/Heal" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/heal/rate:
    put:
      x-audience: operators
      summary: How many bytes of chunks a second all nodes may repair together
      operationId: setHealRate
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties: { bytes_per_second: { type: integer, minimum: 0 } }
      responses:
        "200": { description: It is in force within a few seconds; 0 is without a limit. }
        default: { $ref: "#/components/responses/Error" }
  /v1/nodes:
    get:
      x-audience: operators
      summary: The nodes of the cluster, those that have departed included
      operationId: listNodes
      responses:
        "200":
          description: As the metadata have them, and whether each answers now.
          content:
            application/json:
              schema:
                type: object
                properties:
                  nodes: { type: array, items: { $ref: "#/components/schemas/RegisteredNode" } }
        default: { $ref: "#/components/responses/Error" }
    post:
      x-audience: operators
      summary: Register a node, or change its name or addresses
      operationId: putNode
      requestBody:
        content:
          application/json:
            schema:
              type: object
              required: [id, name, cluster]
              properties:
                id: { type: string, description: 16 hexadecimal digits }
                name: { type: string }
                cluster: { type: string }
                s3: { type: string }
                admin: { type: string }
                token:
                  type: string
                  description: >
                    16 hexadecimal digits, the number of a token that was made for the node: whoever has it joins with it, once.
                expires_ms: { type: integer, description: "With `token`: until when, in milliseconds since 1970." }
                identity:
                  type: string
                  description: "With `token`: certificate and key of the node, sealed with a key that is in the token; base64."
                serial: { type: string, description: "With `identity`: of the certificate that is in the token." }
      responses:
        "200": { description: It is registered; the others know its address within a second. }
        default: { $ref: "#/components/responses/Error" }
  /v1/nodes/{name}/join:
    post:
      x-audience: its-node
      summary: Join as a node that has a token
      operationId: joinNode
      parameters:
        - { name: name, in: path, required: true, schema: { type: string }, description: The id of the node. }
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties:
                token: { type: string, description: "The token's number, as the node was registered with." }
                machine:
                  type: string
                  description: >
                    32 hexadecimal digits that the machine made for itself. The first one that asks has joined and may ask again;
                    409 for every other one, after the token's time, and for another token.
                done: { type: boolean, description: "It has its identity: that is forgotten, and the token's certificate revoked." }
                drives_of:
                  type: string
                  description: >
                    The id of a removed node whose drives the machine takes over, with what is on them. The answer repeats it. 409 when
                    that node was not removed, and below feature level 4.
      responses:
        "200": { description: "The node, its state, and `identity` as it was registered with." }
        default: { $ref: "#/components/responses/Error" }
  /v1/nodes/{name}/{verb}:
    post:
      x-audience: operators
      summary: Drain, activate, remove or replace a node
      operationId: changeNode
      parameters:
        - { name: name, in: path, required: true, schema: { type: string } }
        - { name: verb, in: path, required: true, schema: { type: string, enum: [drain, activate, remove, replace] } }
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties:
                dead: { type: boolean, description: "Of remove and replace: it is down for good." }
                with: { type: string, description: "Of replace: the node that takes its place." }
                dry_run: { type: boolean, description: Answer with the plan and change nothing. }
                force: { type: boolean, description: "Even if writes stop, or nodes get too full." }
                lose_data: { type: boolean, description: "With dead: even if chunks have too few shards without it." }
      responses:
        "200":
          description: The node, its state, and the job that moves its shards; or the plan.
          content: { application/json: { schema: { $ref: "#/components/schemas/ShapeChange" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/ring:
    get:
      x-audience: operators
      summary: The ring, the change that is staged, and what would move
      operationId: showRing
      responses:
        "200":
          description: As it is now.
          content: { application/json: { schema: { $ref: "#/components/schemas/Ring" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/ring/{verb}:
    post:
      x-audience: operators
      summary: Stage a change of the ring, apply it, or forget it
      operationId: changeRing
      parameters:
        - { name: verb, in: path, required: true, schema: { type: string, enum: [assign, apply, revert] } }
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties:
                node: { type: string }
                weight: { type: integer, minimum: 1, maximum: 1000, description: Without it the weight stays. }
                zone: { type: string, description: Without it the zone stays. }
                remove: { type: boolean }
                sum: { type: string, description: "Of apply: the `sum` of what is staged; anything else is refused." }
                version: { type: integer, description: "Of apply, instead of the sum: the `version` of what is staged." }
                dry_run: { type: boolean, description: Show what would be staged or moved and change nothing. }
                force: { type: boolean, description: "Of apply: even if writes stop, or nodes get too full." }
      responses:
        "200": { description: "As /v1/ring; of apply as `ShapeChange`, with the epoch." }
        default: { $ref: "#/components/responses/Error" }
  /v1/drives/{node}:
    parameters:
      - { name: node, in: path, required: true, schema: { type: string }, description: The name of the node that is asked }
    get:
      x-audience: serving-node
      summary: The drives of the node that is asked
      operationId: listDrives
      responses:
        "200":
          description: As the node has them now.
          content: { application/json: { schema: { $ref: "#/components/schemas/OwnDrives" } } }
        default: { $ref: "#/components/responses/Error" }
    post:
      x-audience: serving-node
      summary: Make the drives of the node those that its configuration file has now
      description: New ones are taken into use. One without a section is let go if it is empty or out of order.
      operationId: changeDrives
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties:
                replaced: { type: string, description: The path of a failed drive in whose place another one is now }
      responses:
        "200":
          description: The drives afterwards.
          content: { application/json: { schema: { $ref: "#/components/schemas/OwnDrives" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/meta:
    get:
      x-audience: operators
      summary: The replicas of the metadata, as their leader sees them
      operationId: listMembers
      responses:
        "200":
          description: As the leader knows them.
          content: { application/json: { schema: { $ref: "#/components/schemas/Members" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/meta/backup:
    get:
      x-audience: operators
      summary: A consistent copy of the metadata
      description: Everything that was acknowledged before the request is in it. It holds secret keys.
      operationId: getBackup
      responses:
        "200":
          description: The file; see docs/internals/formats/metadata_backup.md. Without a clean end it is not whole.
          content: { application/octet-stream: { schema: { type: string, format: binary } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/meta/backup/schedule:
    get:
      x-audience: operators
      summary: How backups of the metadata go into a bucket of another store, and what became of the last one
      operationId: getBackupSchedule
      responses:
        "200":
          description: Without the secret key.
          content: { application/json: { schema: { $ref: "#/components/schemas/BackupSchedule" } } }
        default: { $ref: "#/components/responses/Error" }
    put:
      x-audience: operators
      summary: Schedule backups; the first one is made at once
      operationId: setBackupSchedule
      requestBody:
        content:
          application/json:
            schema:
              type: object
              required: [endpoint, bucket, access_key_id, secret_access_key]
              properties:
                endpoint: { type: string, description: "http://HOST[:PORT] or https://" }
                bucket: { type: string }
                prefix: { type: string, description: Of the keys. }
                region: { type: string }
                access_key_id: { type: string }
                secret_access_key: { type: string }
                every_hours: { type: integer, minimum: 1 }
                keep: { type: integer, minimum: 1, description: How many backups are kept. }
                ca_pem: { type: string, description: "The authority of that store, if the system does not know it." }
      responses:
        "200":
          description: As it is now.
          content: { application/json: { schema: { $ref: "#/components/schemas/BackupSchedule" } } }
        default: { $ref: "#/components/responses/Error" }
    delete:
      x-audience: operators
      summary: Make no more backups
      operationId: endBackupSchedule
      responses:
        "200":
          description: As it is now.
          content: { application/json: { schema: { $ref: "#/components/schemas/BackupSchedule" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/meta/{node}/{verb}:
    post:
      x-audience: operators
      summary: Take a node's replica in, let it vote, or take it out
      description: One change at a time, committed when it is answered; refused with the reason when it would cost the majority.
      operationId: changeMember
      parameters:
        - { name: node, in: path, required: true, schema: { type: string }, description: Its name or its id. }
        - { name: verb, in: path, required: true, schema: { type: string, enum: [add, promote, demote, remove, transfer] } }
      responses:
        "200": { description: As /v1/meta. }
        default: { $ref: "#/components/responses/Error" }
  /v1/keys/{id}:
    delete:
      x-audience: operators
      summary: Remove an access key
      operationId: removeKey
      parameters: [{ $ref: "#/components/parameters/KeyId" }]
      responses:
        "204": { description: It is removed; refused everywhere within 5 s. }
        default: { $ref: "#/components/responses/Error" }
  /v1/keys/{id}/enable:
    post:
      x-audience: operators
      summary: Let a disabled key be used again
      operationId: enableKey
      parameters: [{ $ref: "#/components/parameters/KeyId" }]
      responses:
        "200":
          description: The key as it is now.
          content: { application/json: { schema: { $ref: "#/components/schemas/Key" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/keys/{id}/disable:
    post:
      x-audience: operators
      summary: Refuse a key and keep it
      operationId: disableKey
      parameters: [{ $ref: "#/components/parameters/KeyId" }]
      responses:
        "200":
          description: The key as it is now; refused everywhere within 5 s.
          content: { application/json: { schema: { $ref: "#/components/schemas/Key" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/keys/{id}/rotate:
    post:
      x-audience: operators
      summary: Give a key a new secret
      operationId: rotateKey
      parameters: [{ $ref: "#/components/parameters/KeyId" }]
      responses:
        "200":
          description: The new secret is in this answer and in no other; the old one is refused everywhere within 5 s.
          content: { application/json: { schema: { $ref: "#/components/schemas/KeyWithSecret" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/certificates:
    get:
      x-audience: operators
      summary: The certificates that were revoked
      operationId: listRevokedCertificates
      responses:
        "200":
          description: In order of serial numbers.
          content: { application/json: { schema: { $ref: "#/components/schemas/RevokedCertificates" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/certificates/{serial}/revoke:
    post:
      x-audience: operators
      summary: Revoke a certificate for good
      operationId: revokeCertificate
      parameters:
        - { name: serial, in: path, required: true, schema: { type: string, pattern: "^[0-9a-f]{1,40}$" } }
      responses:
        "200":
          description: Replicated, and in force on every node within a second. 409 for the certificate that asks.
          content: { application/json: { schema: { $ref: "#/components/schemas/RevokedCertificates" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/buckets:
    get:
      x-audience: operators
      summary: How the objects of each bucket are stored
      operationId: listBuckets
      responses:
        "200":
          description: In order of names.
          content:
            application/json:
              schema:
                type: object
                required: [buckets]
                properties:
                  buckets: { type: array, items: { $ref: "#/components/schemas/Bucket" } }
        default: { $ref: "#/components/responses/Error" }
  /v1/buckets/{name}:
    parameters:
      - { name: name, in: path, required: true, schema: { type: string } }
    get:
      x-audience: operators
      summary: How the objects of a bucket are stored
      operationId: getBucket
      responses:
        "200":
          description: As it is now.
          content: { application/json: { schema: { $ref: "#/components/schemas/Bucket" } } }
        default: { $ref: "#/components/responses/Error" }
    post:
      x-audience: operators
      summary: Change how new objects of a bucket are stored
      operationId: setBucket
      requestBody:
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              minProperties: 1
              properties:
                compression: { enum: [default, none, lz4, snappy, zstd] }
                rs: { type: string, example: 3+2, description: Refused when the ring has fewer nodes. }
                quota: { type: string, example: 10GiB, description: "Or `none`. What is above it is refused; what is there stays." }
      responses:
        "200":
          description: Replicated; this node goes by it at once, the others within half a second.
          content: { application/json: { schema: { $ref: "#/components/schemas/Bucket" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/cluster:
    get:
      x-audience: operators
      summary: What is set for the whole cluster
      operationId: getCluster
      responses:
        "200":
          description: As it is now.
          content: { application/json: { schema: { $ref: "#/components/schemas/Cluster" } } }
        default: { $ref: "#/components/responses/Error" }
    post:
      x-audience: operators
      summary: Change what is set for the whole cluster
      operationId: setCluster
      requestBody:
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              minProperties: 1
              properties:
                compression: { enum: [none, lz4, snappy, zstd] }
                sweep: { type: boolean }
                admin:
                  enum: [operators, nodes]
                  description: "Whose certificates may administer. `operators`: 409 unless an operator asks."
                inline_max_bytes: { type: integer, minimum: 0, maximum: 65536 }
                upgrade:
                  enum: [auto, now, hold]
                  description: >
                    When the cluster rises to the next feature level: a day after all nodes know it, at once when they do, or not.
                reconcile: { type: boolean, description: "true: every node compares its drives with the layouts, once" }
      responses:
        "200":
          description: As it is now.
          content: { application/json: { schema: { $ref: "#/components/schemas/Cluster" } } }
        default: { $ref: "#/components/responses/Error" }
  /metrics:
    get:
      x-audience: everyone
      summary: Metrics of this node, and of the cluster as it sees it
      operationId: getMetrics
      responses:
        "200":
          description: Prometheus' text format, version 0.0.4
          content:
            text/plain: { schema: { type: string } }
  /health:
    get:
      x-audience: everyone
      summary: Whether this node can serve S3 now
      operationId: getHealth
      responses:
        "200":
          description: It can.
          content: { application/json: { schema: { $ref: "#/components/schemas/Health" } } }
        "503":
          description: It cannot, because it reaches no leader of the metadata, or because its clock is wrong.
          content: { application/json: { schema: { $ref: "#/components/schemas/Health" } } }
components:
  parameters:
    KeyId:
      name: id
      in: path
      required: true
      schema: { type: string, pattern: "^[A-Za-z0-9_]{16,128}$" }
  responses:
    Error:
      description: |
        400: the request is not as described. 403: the certificate may not do this. 404: there is no such key. 409: the key was changed by somebody else just now.
        503: nothing has happened, come again. 500: whether it was done is not known.
      content:
        application/json:
          schema:
            type: object
            required: [error]
            properties:
              error: { type: string }
  schemas:
    OwnDrives:
      type: object
      required: [drives]
      properties:
        drives:
          type: array
          items:
            type: object
            required: [place, id, state, problem, given_up, leaving, obstacle, live_bytes, used_bytes, capacity_bytes]
            properties:
              place: { type: string, description: The path in the configuration }
              id: { type: string }
              state: { type: string, enum: [ok, near_full, full, failed, rebuilding] }
              problem: { type: string, description: Why it failed }
              given_up: { type: boolean, description: What it held is made again elsewhere }
              leaving: { type: boolean, description: Its shards go to the other drives }
              obstacle: { type: string, description: Why it does not get empty; empty as long as it does }
              live_bytes: { type: integer }
              used_bytes: { type: integer }
              capacity_bytes: { type: integer }
    Heal:
      type: object
      required: [state, percent, chunks_done, chunks_left, chunks_waiting, chunks_unrepairable, bytes_done, bytes_left,
                 bytes_per_second, limit_bytes_per_second, elapsed_seconds, by_redundancy, damaged, nodes]
      properties:
        state:
          type: string
          enum: [idle, healing, waiting, paused, unknown]
          description: |
            `waiting`: what is left waits for nodes, or cannot be repaired. `unknown`: a leader was chosen just now.
        percent: { type: number, description: Of the bytes since there was something to heal under this leader. }
        chunks_done: { type: integer }
        chunks_left: { type: integer }
        chunks_waiting: { type: integer, description: "Of what is left: for a node, or for the next try." }
        chunks_unrepairable: { type: integer, description: "Of what is left: damaged beyond what parity gives." }
        bytes_done: { type: integer }
        bytes_left: { type: integer }
        bytes_per_second: { type: integer, description: In the last seconds. }
        limit_bytes_per_second: { type: integer, description: 0 is without a limit. }
        elapsed_seconds: { type: number }
        seconds_left: { type: number, description: Not there as long as nothing moves. }
        by_redundancy:
          type: array
          description: What is left, by how many more shards of a chunk may be lost; below 0 it cannot be read now.
          items:
            type: object
            properties: { shards_to_spare: { type: integer }, chunks: { type: integer } }
        damaged:
          type: array
          description: The first hundred of those that cannot be repaired. Nothing of them is deleted.
          items:
            type: object
            properties:
              object_id: { type: string, pattern: "^[0-9a-f]{64}$" }
              bucket:
                type: string
                description: >
                  With `key`, of the object, if it was found in the time there is for it: asked again, the search goes on. Not there
                  for parts of uploads.
              key: { type: string }
              chunk: { type: integer }
              shards_good: { type: integer }
              shards_needed: { type: integer }
        nodes:
          type: array
          items:
            type: object
            properties:
              name: { type: string }
              chunks_repaired: { type: integer, description: Since its process began. }
              bytes_repaired: { type: integer }
              client_requests: { type: integer, description: "For bytes, now or within the last second." }
              client_requests_late: { type: integer }
    Jobs:
      type: object
      properties:
        jobs: { type: array, items: { $ref: "#/components/schemas/Job" } }
        bytes_per_second: { type: string, description: The limit that was set, if one was. }
    RegisteredNode:
      type: object
      properties:
        id: { type: string }
        name: { type: string }
        state: { type: string, enum: [active, draining, departed] }
        up: { type: boolean }
        voter: { type: boolean }
        weight: { type: integer, description: In the current ring; 0 when it is not in it. }
        cluster_address: { type: string }
        s3_address: { type: string }
        admin_address: { type: string }
        used_bytes: { type: integer }
        capacity_bytes: { type: integer }
    Ring:
      type: object
      required: [current, epochs, preview]
      properties:
        current: { $ref: "#/components/schemas/Slots" }
        staged: { $ref: "#/components/schemas/Slots" }
        epochs:
          type: array
          description: How many chunks name each ring epoch.
          items:
            type: object
            properties: { epoch: { type: integer }, chunks: { type: integer } }
        preview:
          type: object
          description: What the staged ring would move; without one, what remains to be moved. Counted over the chunks.
          properties:
            chunks: { type: integer }
            chunks_moving: { type: integer }
            shards_moving: { type: integer }
            bytes_moving: { type: integer }
            chunks_stuck: { type: integer, description: Chunks that need more nodes than the ring has. }
            shards:
              type: object
              description: By name of the node.
              additionalProperties:
                type: object
                properties: { before: { type: integer }, after: { type: integer } }
    ShapeChange:
      type: object
      description: A change of the ring and of nodes that was made, or with `dry_run` what it would be.
      properties:
        node: { type: string }
        state: { type: string, enum: [active, draining, departed] }
        epoch: { type: integer, description: Of the ring. }
        job: { type: integer, description: That moves the data. }
        notes: { type: array, items: { type: string } }
        dry_run: { type: boolean }
        refused: { type: boolean, description: Whether it would be. }
        moves:
          type: object
          properties:
            chunks: { type: integer }
            shards: { type: integer }
            bytes: { type: integer }
            estimated: { type: boolean, description: Only a part of the chunks was looked at. }
            seconds: { type: number, description: At the present rate. }
            into:
              type: object
              description: By name of the node.
              additionalProperties:
                type: object
                properties: { bytes: { type: integer }, room_bytes: { type: integer } }
        failures_during: { type: integer, description: So many more nodes may fail while it moves. }
        failures_after: { type: integer }
        ring: { $ref: "#/components/schemas/Slots" }
        objections:
          type: array
          items:
            type: object
            properties:
              reason: { type: string }
              consent: { type: string, enum: [force, lose_data], description: What must be true for it to be made. }
    Slots:
      type: object
      required: [epoch, algorithm, vnodes, slots]
      properties:
        epoch: { type: integer }
        version: { type: integer, description: "Of a staged ring: its number, which no other one has, for `apply`." }
        sum: { type: string, description: "Of a staged ring: its checksum, for `apply`." }
        algorithm: { type: integer }
        vnodes: { type: integer, description: For each slot of weight 100. }
        slots:
          type: array
          items:
            type: object
            properties:
              slot: { type: integer }
              node: { type: string }
              name: { type: string }
              weight: { type: integer }
              zone: { type: string }
    Members:
      type: object
      required: [group, last_index, members]
      properties:
        group: { type: string }
        last_index: { type: integer, description: Of the leader's log. }
        members:
          type: array
          items:
            type: object
            required: [node, name, replica, votes, leads, heard, needs_snapshot, stored_index]
            properties:
              node: { type: string }
              name: { type: string }
              replica: { type: string }
              votes: { type: boolean }
              leads: { type: boolean }
              heard: { type: boolean, description: The leader has heard of it lately. }
              needs_snapshot: { type: boolean }
              stored_index: { type: integer, description: The last entry that it is known to have stored. }
    BackupSchedule:
      type: object
      required: [schedule, last]
      properties:
        schedule:
          type: [object, "null"]
          properties:
            endpoint: { type: string }
            region: { type: string }
            bucket: { type: string }
            prefix: { type: string }
            access_key_id: { type: string }
            ca_pem: { type: string }
            every_hours: { type: integer }
            keep: { type: integer }
        last:
          type: object
          description: The last backup; zeros before the first one.
          properties:
            made_ms: { type: integer, description: When the last good one was made. }
            tried_ms: { type: integer }
            key: { type: string, description: Where it is in the bucket. }
            bytes: { type: integer }
            problem: { type: string, description: Why the last try failed; empty if it did not. }
            scheduled_ms: { type: integer, description: When the schedule was set. }
            ring_epoch: { type: integer, description: The ring epoch at the last good backup. }
    Job:
      type: object
      properties:
        id: { type: integer }
        kind: { type: string }
        argument: { type: string }
        state: { type: string, enum: [running, paused, done, failed, cancelled] }
        worker: { type: string, description: The node that claimed it last. }
        claims: { type: integer }
        started_by: { type: string, description: "As `operator anna`; not there for work that began by itself." }
        started_ms: { type: integer }
        updated_ms: { type: integer }
        items_done: { type: integer, description: That were changed. }
        items_seen: { type: integer, description: That this pass has looked at. }
        items_total: { type: integer, description: Of a pass; 0 when it is not known. }
        bytes_done: { type: integer }
        bytes_total: { type: integer }
        errors: { type: integer }
        detail: { type: string }
        percent: { type: number }
        bytes_per_second: { type: number }
        seconds_left: { type: number }
    Key:
      type: object
      required: [access_key_id, enabled, created_ms, secret_changed_ms, description]
      properties: &key
        access_key_id: { type: string }
        enabled: { type: boolean }
        created_ms: { type: integer, description: "Since 1970; 0 when it is not known" }
        secret_changed_ms: { type: integer, description: Since when it has its secret }
        description: { type: string }
    KeyWithSecret:
      type: object
      required: [access_key_id, secret_access_key, enabled, created_ms, secret_changed_ms, description]
      properties:
        <<: *key
        secret_access_key: { type: string }
    RevokedCertificates:
      type: object
      required: [revoked]
      properties:
        revoked:
          type: array
          items:
            type: object
            required: [serial, revoked_by]
            properties: { serial: { type: string }, revoked_by: { type: string } }
    Bucket:
      type: object
      required: [name, created_ms, region, rs, compression]
      properties:
        name: { type: string }
        created_ms: { type: integer }
        region: { type: string }
        rs: { type: string, description: "DATA+PARITY, such as 2+1" }
        compression: { enum: [default, none, lz4, snappy, zstd] }
        quota_bytes: { type: integer, description: "What objects and parts may have in all; 0: no limit" }
        objects: { type: integer, description: "This and the next two are absent until the bucket is counted, after an upgrade." }
        object_bytes: { type: integer, description: Without parity }
        part_bytes: { type: integer, description: Of uploads under way }
    Cluster:
      type: object
      required: [compression, sweep, inline_max_bytes, write_epoch, commit_epochs, garbage_epochs]
      properties:
        compression: { enum: [none, lz4, snappy, zstd], description: Of buckets that do not say }
        admin: { enum: [operators, nodes], description: "Whose certificates may administer; `nodes`: operators and nodes." }
        sweep: { type: boolean, description: Whether shards that nothing names are deleted }
        inline_max_bytes: { type: integer, description: "Objects up to this size lie with the metadata; 0: none" }
        write_epoch: { type: integer }
        commit_epochs: { type: integer, description: A commit of this many write epochs ago is refused }
        garbage_epochs: { type: integer, description: So long garbage waits for readers }
        feature_level: { type: integer, minimum: 1, description: What the nodes may use with each other. }
    Health:
      type: object
      required: [serving]
      properties:
        serving: { type: boolean }
    Status:
      type: object
      required: [cluster_id, state, reasons, warnings, readable, failures_left, drive_failures_left, may_fail, repair_pending,
                 garbage_pending, objects, ring_epoch, write_epoch, rs, leader, term, nodes_up, nodes]
      properties:
        cluster_id: { type: string, pattern: "^[0-9a-f]{32}$" }
        state:
          type: string
          enum: [healthy, degraded, unavailable]
          description: |
            `healthy`: all nodes are up and all data has all of its shards. `degraded`: all data can be read and written, and
            something of it is missing. `unavailable`: some data, or the metadata, cannot be read.
        reasons:
          type: array
          items: { type: string }
          description: Why it is not healthy, for people; empty when it is.
        warnings:
          type: array
          items: { type: string }
          description: What will become a reason if nobody acts, such as a drive that is nearly full.
        certificate_renewal_problem:
          type: string
          description: Why the responding node cannot renew its certificate; empty if it can, or if no renewal is due.
        s3_certificate_ends_ms:
          type: integer
          description: Expiry of the responding node's S3 certificate, in milliseconds since 1970. Absent without HTTPS.
        readable:
          type: boolean
          description: Every object can be read through this node.
        failures_left:
          type: integer
          minimum: 0
          description: |
            So many more nodes may fail, whichever they are, and all data can still be read. Data that waits for repair makes
            it smaller.
        drive_failures_left:
          type: integer
          minimum: 0
          description: |
            The same for drives. Where the metadata cannot do without a node, the drive with its metadata must not fail;
            `may_fail` names it.
        may_fail:
          type: string
          description: What may fail, for people, like "any 1 node".
        repair_pending:
          type: integer
          minimum: 0
          description: Chunks that lack a shard which is to be rebuilt.
        garbage_pending: { type: integer, minimum: 0 }
        objects: { type: integer, minimum: 0 }
        ring_epoch: { type: integer, minimum: 0 }
        write_epoch: { type: integer, minimum: 0 }
        feature_level: { type: integer, minimum: 1, description: What the nodes may use with each other. }
        upgrade:
          type: object
          properties:
            next_level: { type: integer, description: "That all nodes know; not there when there is none to rise to." }
            seconds_left: { type: integer, description: Until the cluster rises to it by itself. }
            waits_for: { type: array, items: { type: string }, description: Nodes that do not know the level that others know. }
            held: { type: boolean, description: By an operator. }
        rs: { type: string, examples: ["2+1"] }
        leader:
          type: [string, "null"]
          description: The name of the node that leads the metadata's Raft group.
        term: { type: integer, minimum: 0 }
        nodes_up: { type: integer, minimum: 0 }
        nodes:
          type: array
          items: { $ref: "#/components/schemas/Node" }
    Node:
      type: object
      required: [id, name, state, drive_ok, voter, leader, cluster_address, s3_address, admin_address, version,
                 capacity_bytes, used_bytes, damage_count, applied_index]
      properties:
        id: { type: string, pattern: "^[0-9a-f]{16}$" }
        name: { type: string }
        state: { type: string, enum: [up, down] }
        unused:
          type: boolean
          description: >
            It is down and is not missed: no ring names it and it does not vote, for it has not joined yet, or is a spare one.
        problem: { type: string, description: Why it counts as down. }
        clock_ahead_ms: { type: integer, description: How far its clock is ahead of those of most nodes. Missing while that is not known. }
        voter_failure: { type: string, description: Why it no longer takes part in Raft. }
        clone: { type: string, description: Where a second process with its identity was heard in the last minutes. }
        drive_ok: { type: boolean, description: All its drives have what should be on them, or were given up and what they held was looked for. }
        drives:
          type: array
          items:
            type: object
            required: [id, place, state, reconciled, capacity_bytes, used_bytes, live_bytes, damage_count, error_count]
            properties:
              id: { type: string, pattern: "^[0-9a-f]{32}$" }
              place: { type: string, description: Its path as it is configured. }
              state: { type: string, enum: [ok, near_full, full, failed, rebuilding] }
              given_up: { type: boolean, description: "It failed, and what it held is made again elsewhere." }
              leaving: { type: boolean, description: "It takes no new shards, and its own go to the other drives." }
              rebuilt_per_cent: { type: integer, description: "While its index is being rebuilt: of its files." }
              reconciled: { type: boolean, description: False while shards may be missing because it is new or was given up. }
              problem: { type: string }
              capacity_bytes: { type: integer }
              used_bytes: { type: integer }
              live_bytes: { type: integer }
              damage_count: { type: integer }
              error_count: { type: integer, description: Input and output errors since the node was started. }
        upkeep:
          type: object
          description: The maintenance of this node's drives, since its process began. Only while the node is up.
          required: [swept_shards, swept_bytes, sweeps, reconciles, reconciling, reconciled_chunks, reconcile_expected_chunks,
                     missing_shards, rolled_back_drives]
          properties:
            swept_shards: { type: integer, description: Orphaned shards that were deleted. }
            swept_bytes: { type: integer }
            sweeps: { type: integer, description: Complete passes. }
            reconciles: { type: integer, description: Complete passes. }
            reconciling: { type: boolean }
            reconciled_chunks: { type: integer, description: Of the current or last pass. }
            reconcile_expected_chunks: { type: integer, description: "Chunks of the pass before, to tell the progress; 0: not known." }
            missing_shards: { type: integer, description: Found by the current or last pass and queued for repair. }
            rolled_back_drives: { type: integer, description: Older copies of drives that readers cannot use until they are reconciled. }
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
