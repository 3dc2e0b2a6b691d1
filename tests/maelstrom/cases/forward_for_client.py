#!/usr/bin/env python3
# expected: valid with `-w lin-kv --node-count 3 --time-limit 3`
# Maelstrom delivers a client's request that a node forwards.
"""One store on the first node: the others pass messages on to it, and it answers the client."""

import json
import sys

me, first, store = "", "", {}

for line in sys.stdin:
    message = json.loads(line)
    body = message["body"]
    reply = {"type": body["type"] + "_ok"}
    if body["type"] == "init":
        me, first = body["node_id"], body["node_ids"][0]
    elif me != first:
        print(json.dumps({**message, "dest": first}), flush=True)
        continue
    elif body["type"] == "write":
        store[body["key"]] = body["value"]
    elif body["key"] not in store:
        reply = {"type": "error", "code": 20, "text": "no such key"}
    elif body["type"] == "read":
        reply["value"] = store[body["key"]]
    elif store[body["key"]] == body["from"]:
        store[body["key"]] = body["to"]
    else:
        reply = {"type": "error", "code": 22, "text": "another value"}
    reply["in_reply_to"] = body["msg_id"]
    print(json.dumps({"src": me, "dest": message["src"], "body": reply}), flush=True)
