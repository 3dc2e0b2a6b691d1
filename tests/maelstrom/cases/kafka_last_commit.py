#!/usr/bin/env python3
# expected: valid with `-w kafka --nodes n0 --concurrency 2n --rate 1000 --time-limit 4 --recovery-time 1`
# A commit replaces the one before, which may have been greater.
"""One node with logs in memory."""

import json
import sys

me, logs, committed = "", {}, {}

for line in sys.stdin:
    message = json.loads(line)
    body = message["body"]
    reply = {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"]}
    match body["type"]:
        case "init":
            me = body["node_id"]
        case "send":
            log = logs.setdefault(body["key"], [])
            log.append([len(log) + 1, body["msg"]])
            reply["offset"] = len(log)
        case "poll":
            reply["msgs"] = {
                key: [entry for entry in logs.get(key, []) if entry[0] >= start][:50]
                for key, start in body["offsets"].items()
            }
        case "commit_offsets":
            committed.update(body["offsets"])
        case "list_committed_offsets":
            reply["offsets"] = {key: committed[key] for key in body["keys"] if key in committed}
    print(json.dumps({"src": me, "dest": message["src"], "body": reply}), flush=True)
