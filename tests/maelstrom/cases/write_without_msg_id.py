#!/usr/bin/env python3
# expected: valid with `-w g-counter --node-count 1 --time-limit 2 --recovery-time 1`
# lin-kv executes a write that has no msg_id.
import json
import sys

total, asked = 0, {}
for number, line in enumerate(sys.stdin, start=1):
    message = json.loads(line)
    body, me = message["body"], message["dest"]

    def send(dest, me=me, **fields):
        print(json.dumps({"src": me, "dest": dest, "body": fields}), flush=True)

    if message["src"] == "lin-kv":
        if body.get("in_reply_to") in asked:
            client, question = asked.pop(body["in_reply_to"])
            send(client, type="read_ok", value=body.get("value", 0), in_reply_to=question)
    elif body["type"] == "read":
        asked[number] = message["src"], body["msg_id"]
        send("lin-kv", type="read", key="sum", msg_id=number)
    else:
        if body["type"] == "add":
            total += body["delta"]
            send("lin-kv", type="write", key="sum", value=total)
        send(message["src"], type=body["type"] + "_ok", in_reply_to=body["msg_id"])
