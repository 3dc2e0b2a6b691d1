#!/usr/bin/env python3
# expected: valid with `-w echo --node-count 2 --time-limit 1`
# Messages between servers may use strings as their msg_id.
import json
import sys

for line in sys.stdin:
    message = json.loads(line)
    body, me = message["body"], message["dest"]

    def send(dest, me=me, **fields):
        print(json.dumps({"src": me, "dest": dest, "body": fields}), flush=True)

    if body["type"] == "init":
        peers = [each for each in body["node_ids"] if each != me]
        send(message["src"], type="init_ok", in_reply_to=body["msg_id"])
    elif body["type"] == "echo":
        send(peers[0], type="hello", msg_id=f"{me}-{body['msg_id']}")
        send(message["src"], type="echo_ok", echo=body["echo"], in_reply_to=body["msg_id"])
