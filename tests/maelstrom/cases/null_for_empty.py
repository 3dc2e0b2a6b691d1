#!/usr/bin/env python3
# expected: valid with `-w broadcast --node-count 1 --rate 10 --time-limit 2 --recovery-time 1`
# An empty list of messages may be null, which is how Go encodes a nil slice.
import json
import sys

seen = []
for line in sys.stdin:
    message = json.loads(line)
    body = message["body"]
    reply = {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"]}
    if body["type"] == "broadcast":
        seen.append(body["message"])
    if body["type"] == "read":
        reply["messages"] = seen or None
    print(json.dumps({"src": message["dest"], "dest": message["src"], "body": reply}), flush=True)
