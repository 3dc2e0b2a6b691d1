#!/usr/bin/env python3
# expected: valid with `-w echo --time-limit 2`
# A program in the current directory needs no path: --bin plain_name.py.
import json
import sys

for line in sys.stdin:
    message = json.loads(line)
    body = message["body"]
    reply = {**body, "type": body["type"] + "_ok", "in_reply_to": body["msg_id"]}
    print(json.dumps({"src": message["dest"], "dest": message["src"], "body": reply}), flush=True)
