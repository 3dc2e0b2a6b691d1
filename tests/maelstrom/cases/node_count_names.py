#!/usr/bin/env python3
# expected: valid with `-w unique-ids --node-count 3 --time-limit 3`
# Maelstrom names three nodes n0, n1 and n2.
"""All ids come from n0, the first node: the others ask it."""

import json
import sys

me, given, waiting = "", 0, {}


def send(dest, **body):
    print(json.dumps({"src": me, "dest": dest, "body": body}), flush=True)


for line in sys.stdin:
    message = json.loads(line)
    asker, body = message["src"], message["body"]
    if body["type"] == "init":
        me = body["node_id"]
        send(asker, type="init_ok", in_reply_to=body["msg_id"])
    elif body["type"] == "generate_ok":
        client, request = waiting.pop(body["in_reply_to"])
        send(client, type="generate_ok", in_reply_to=request, id=body["id"])
    elif me == "n0":
        given += 1
        send(asker, type="generate_ok", in_reply_to=body["msg_id"], id=given)
    else:
        number = len(waiting) + 1000 * body["msg_id"]
        waiting[number] = asker, body["msg_id"]
        send("n0", type="generate", msg_id=number)
