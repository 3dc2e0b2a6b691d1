"""The text form of plans, and the message names that plans refer to."""

from __future__ import annotations

from random import Random

import msgspec
import pytest

from autograder.base.catalog import REPOSITORY
from autograder.cluster import rules
from autograder.cluster.network import decode_wire
from autograder.cluster.plan_keys import RULE_DESCRIPTIONS, replay_key
from autograder.cluster.replay import CountingRandom, MessageNamer
from autograder.cluster.replay_plan import Plan, parse_plan
from autograder.cluster.trace import Message

TEXTS = {
    "none": Plan(),
    "0:11,14-16/3:2/77ab01=lost/c0ffee=25300": Plan(
        {"77ab01": (), "c0ffee": (25300,)}, {0: (11, 14, 15, 16), 3: (2,)}
    ),
    "a2f09c=0+81000": Plan({"a2f09c": (0, 81000)}),
}


@pytest.mark.parametrize("text", TEXTS)
def test_plan_round_trips_through_text(text: str) -> None:
    assert parse_plan(text) == TEXTS[text]
    assert str(TEXTS[text]) == text


@pytest.mark.parametrize(
    "text", ["", "0", "0:", "0:3-", "77ab01", "77ab01=soon", "0:1/", "0:1-99999999"]
)
def test_invalid_plan_is_rejected(text: str) -> None:
    with pytest.raises(ValueError, match=r"plan|rounds"):
        parse_plan(text)


def test_counting_generator_produces_the_same_values() -> None:
    def draws(random: Random) -> list[object]:
        return [random.random(), random.uniform(0, 2), random.choice("abc"), random.randrange(99)]

    noticed = CountingRandom(7)
    assert draws(noticed) == draws(Random(7))
    assert noticed.drawn >= 4


def test_message_keeps_its_name_when_others_are_removed() -> None:
    def named(*lines: bytes) -> str:
        names = MessageNamer()
        return [names.of(message_of(line)) for line in lines][-1]

    early = b'{"src":"c1","dest":"n1","body":{"type":"put","key":"k1","version":0,"msg_id":1}}'
    put = b'{"src":"c1","dest":"n1","body":{"type":"put","key":"k2","version":3,"msg_id":9}}'
    sooner = b'{"src":"c1","dest":"n1","body":{"type":"put","key":"k2","version":1,"msg_id":2}}'
    answer = b'{"src":"n1","dest":"c1","body":{"type":"put_ok","in_reply_to":%d}}'
    assert named(early, put) == named(sooner) != named(early)
    assert named(early, put, answer % 9) == named(sooner, answer % 2) != named(early, answer % 1)


def test_every_reworded_rule_description_is_still_in_use() -> None:
    paths = (REPOSITORY / "autograder").rglob("*.py")
    source = "".join(path.read_text(encoding="utf-8") for path in paths if path.stem != "plan_keys")
    assert [phrase for phrase in RULE_DESCRIPTIONS if phrase not in source] == []


def test_rewording_a_scoped_rule_keeps_released_plans_valid() -> None:
    description = rules.describe(rules.only(rules.lose(0.1), {"n1"}))
    assert replay_key(description) == "of n1: 10 % of messages are lost"


def message_of(line: bytes) -> Message:
    wire = decode_wire(line)
    body = wire.body
    raw = msgspec.Raw(line)
    return Message(1, wire.src, wire.dest, body.type, body.msg_id, body.in_reply_to, raw)
