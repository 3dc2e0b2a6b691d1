#!/usr/bin/env python3
# expected: valid with `-w broadcast --node-count 3 --rate 20 --time-limit 2 --recovery-time 1`
# Messages between servers may omit their type.
"""Each node tells the others what it was told."""

import json
import sys

me, nodes, seen = "", [], set()


def send(dest, **body):
    print(json.dumps({"src": me, "dest": dest, "body": body}), flush=True)


for line in sys.stdin:
    message = json.loads(line)
    body, asker = message["body"], message["src"]
    if "news" in body:
        seen.add(body["news"])
        continue
    if body["type"] == "init":
        me, nodes = body["node_id"], body["node_ids"]
    elif body["type"] == "broadcast":
        seen.add(body["message"])
        for node in nodes:
            if node != me:
                send(node, news=body["message"])
    found = {"messages": sorted(seen)} if body["type"] == "read" else {}
    send(asker, type=body["type"] + "_ok", in_reply_to=body["msg_id"], **found)
