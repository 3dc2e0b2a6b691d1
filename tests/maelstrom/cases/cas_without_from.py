#!/usr/bin/env python3
# expected: valid with `-w unique-ids --node-count 1 --time-limit 2`
# lin-kv creates a key for a cas with create_if_not_exists and no `from`.
"""Takes each id by creating a key of that name in lin-kv."""

import json
import sys

me, number, waiting = "", 0, {}


def send(dest, **body):
    print(json.dumps({"src": me, "dest": dest, "body": body}), flush=True)


for line in sys.stdin:
    message = json.loads(line)
    body, asker = message["body"], message["src"]
    if body["type"] == "init":
        me = body["node_id"]
        send(asker, type="init_ok", in_reply_to=body["msg_id"])
    elif body["type"] == "generate":
        number += 1
        waiting[number] = asker, body["msg_id"]
        send(
            "lin-kv",
            type="cas",
            key=f"{me}-{number}",
            to=1,
            create_if_not_exists=True,
            msg_id=number,
        )
    else:
        client, request = waiting.pop(body["in_reply_to"])
        if body["type"] == "error":
            print("lin-kv answered", body, file=sys.stderr, flush=True)
            send(client, **{**body, "in_reply_to": request})
        else:
            send(client, type="generate_ok", in_reply_to=request, id=f"{me}-{body['in_reply_to']}")
