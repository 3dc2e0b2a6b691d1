"""The autograder's rename table: every released module, name and member that has a new name.

`labs/_compat.py` describes the format and makes the released names importable.
"""

from labs._compat import Aliases

MODULES: dict[str, str] = {
    "checkers.ahead": "checkers.lookahead",
    "checkers.deciders": "checkers.fast_paths",
    "checkers.deciders.chains": "checkers.fast_paths.chains",
    "checkers.deciders.conflict": "checkers.conflict",
    "checkers.deciders.counter": "checkers.fast_paths.counter",
    "checkers.deciders.ladder": "checkers.fast_paths.transition_times",
    "checkers.deciders.lock": "checkers.fast_paths.lock",
    "checkers.deciders.log": "checkers.fast_paths.log",
    "checkers.deciders.succession": "checkers.fast_paths.numbered_states",
    "checkers.deciders.versions": "checkers.fast_paths.versioned_store",
    "checkers.deciders.zones": "checkers.fast_paths.zones",
    "checkers.evidence": "checkers.minimize",
    "checkers.fast_paths.conflict": "checkers.conflict",
    "checkers.final_counter": "checkers.eventual_counter",
    "checkers.hunt": "checkers.search_space",
    "checkers.offsets": "checkers.kafka_log",
    "checkers.offsets.commits": "checkers.kafka_log.commits",
    "checkers.offsets.figures": "checkers.kafka_log.stats",
    "checkers.offsets.order": "checkers.kafka_log.order",
    "checkers.offsets.places": "checkers.kafka_log.assignments",
    "checkers.offsets.records": "checkers.kafka_log.records",
    "checkers.sentences": "checkers.explanations",
    "checkers.sets": "checkers.eventual_set",
    "checkers.transactions.converged": "checkers.transactions.convergence",
    "checkers.transactions.observed": "checkers.transactions.read_anomalies",
    "checkers.transactions.order": "checkers.transactions.time_order",
    "checkers.transactions.updates": "checkers.transactions.lost_updates",
    "checkers.transactions.versions": "checkers.transactions.version_order",
    "checkers.transactions.words": "checkers.transactions.explanations",
    "checkers.unique": "checkers.unique_ids",
    "cluster.chance": "cluster.replay",
    "cluster.complaints": "cluster.protocol_errors",
    "cluster.files": "cluster.crash_points",
    "cluster.hosts.calls": "cluster.hosts.message_ids",
    "cluster.hosts.intake": "cluster.hosts.quotas",
    "cluster.hosts.watch": "cluster.hosts.watchdog",
    "cluster.maelstrom": "maelstrom",
    "cluster.maelstrom.client": "maelstrom.workload",
    "cluster.maelstrom.compatibility": "maelstrom.compatibility",
    "cluster.maelstrom.driver": "maelstrom.driver",
    "cluster.maelstrom.latency": "maelstrom.latency",
    "cluster.maelstrom.load_config": "maelstrom.load_config",
    "cluster.maelstrom.nemesis": "maelstrom.nemesis",
    "cluster.maelstrom.net_stats": "maelstrom.net_stats",
    "cluster.maelstrom.options": "maelstrom.options",
    "cluster.maelstrom.overload": "maelstrom.overload",
    "cluster.maelstrom.partitions": "maelstrom.partitions",
    "cluster.maelstrom.results": "maelstrom.results",
    "cluster.maelstrom.rpc": "maelstrom.rpc",
    "cluster.maelstrom.services": "maelstrom.services",
    "cluster.maelstrom.standalone": "maelstrom.standalone",
    "cluster.maelstrom.stores": "maelstrom.stores",
    "cluster.maelstrom.topology": "maelstrom.topology",
    "cluster.maelstrom.validation": "maelstrom.validation",
    "cluster.maelstrom.workload": "maelstrom.workload",
    "cluster.maelstrom.workloads": "maelstrom.workloads",
    "cluster.maelstrom.workloads.broadcast": "maelstrom.workloads.broadcast",
    "cluster.maelstrom.workloads.counters": "maelstrom.workloads.counters",
    "cluster.maelstrom.workloads.echo": "maelstrom.workloads.echo",
    "cluster.maelstrom.workloads.g_set": "maelstrom.workloads.g_set",
    "cluster.maelstrom.workloads.kafka": "maelstrom.workloads.kafka",
    "cluster.maelstrom.workloads.lin_kv": "maelstrom.workloads.lin_kv",
    "cluster.maelstrom.workloads.lock": "maelstrom.workloads.lock",
    "cluster.maelstrom.workloads.transactions": "maelstrom.workloads.transactions",
    "cluster.maelstrom.workloads.txn_list_append": "maelstrom.workloads.txn_list_append",
    "cluster.maelstrom.workloads.txn_rw_register": "maelstrom.workloads.txn_rw_register",
    "cluster.maelstrom.workloads.unique_ids": "maelstrom.workloads.unique_ids",
    "cluster.plan": "cluster.replay_plan",
    "cluster.steps": "cluster.scheduler",
    "cluster.weather": "cluster.network_profile",
    "cluster.zygote": "cluster.hosts.zygote",
    "commands": "cli",
    "commands.check": "cli.check",
    "commands.conformance": "cli.kv.conformance",
    "commands.gossip": "cli.gossip",
    "commands.gossip_test": "cli.gossip_test",
    "commands.grade": "cli.grade",
    "commands.grade_class": "cli.grade_class",
    "commands.gradescope": "cli.gradescope",
    "commands.handout": "cli.handout",
    "commands.import_": "cli.import_",
    "commands.kv": "cli.kv",
    "commands.kv_client": "cli.kv.client",
    "commands.kv_options": "cli.kv.options",
    "commands.kv_serve": "cli.kv.serve",
    "commands.kv_stress": "cli.kv.stress",
    "commands.lab": "cli.mapreduce.solution",
    "commands.lazy": "cli.lazy_group",
    "commands.mapreduce": "cli.mapreduce.commands",
    "commands.marks": "cli.marks",
    "commands.options": "cli.options",
    "commands.real": "cli.runtime",
    "commands.secret": "cli.secret",
    "commands.store": "cli.store",
    "commands.store_client": "cli.store.client",
    "commands.store_demo": "cli.store.demo",
    "commands.store_groups": "cli.store.groups",
    "commands.store_options": "cli.store.options",
    "commands.store_serve": "cli.store.serve",
    "commands.stress": "cli.mapreduce.stress",
    "commands.stubs": "cli.stubs",
    "course.batch": "course.runner.batch",
    "course.checkoff_scores": "course.settings.checkoff_scores",
    "course.chosen": "course.settings.course_toml",
    "course.dask_workers": "course.runner.dask_workers",
    "course.deadlines": "course.settings.deadlines",
    "course.elsewhere": "course.runner.dask_workers",
    "course.export": "course.distribution.export",
    "course.final_grades": "course.grades.final_grades",
    "course.former": "course.settings.renamed_tests",
    "course.grade_migration": "course.grades.grade_migration",
    "course.grade_one": "course.runner.grade_one",
    "course.graded_class": "course.grades.graded_class",
    "course.grader_main": "course.runner.grader_main",
    "course.grader_process": "course.runner.grader_process",
    "course.gradescope": "course.gradescope.results",
    "course.gradescope_policy": "course.gradescope.policy",
    "course.gradescope_zip": "course.gradescope.bundle",
    "course.grading_config": "course.settings.grading_config",
    "course.handed_in": "course.submissions.students",
    "course.infinite_loops": "course.runner.infinite_loops",
    "course.kept": "course.grades.grade_migration",
    "course.leash": "course.runner.grader_main",
    "course.ledger": "course.grades.ledger",
    "course.lms.column_labels": "course.spreadsheets.column_labels",
    "course.lms.csv_table": "course.spreadsheets.csv_table",
    "course.lms.platform_times": "course.settings.platform_times",
    "course.lms.workbook": "course.spreadsheets.xlsx_reader",
    "course.manifest": "course.distribution.manifest",
    "course.nbgrader_scores": "course.grades.nbgrader_scores",
    "course.one": "course.runner.grade_one",
    "course.package": "course.gradescope.bundle",
    "course.policy": "course.grades.policy",
    "course.policy_settings": "course.settings.policy",
    "course.process": "course.runner.grader_process",
    "course.renamed_tests": "course.settings.renamed_tests",
    "course.result_store": "course.runner.result_store",
    "course.rows": "course.grades.table_rows",
    "course.settings": "course.settings.course_toml",
    "course.spinning": "course.runner.infinite_loops",
    "course.store": "course.runner.result_store",
    "course.stubs.outlines": "course.stubs.guidance",
    "course.student_points": "course.distribution.student_points",
    "course.submission_files.file_names": "grading.file_names",
    "course.submission_files.source_text": "grading.source_text",
    "course.submission_times": "course.submissions.timestamps",
    "course.submissions": "course.submissions.students",
    "course.suite_files": "course.distribution.suite_files",
    "course.suite_settings": "course.settings.suites",
    "course.table_rows": "course.grades.table_rows",
    "course.tables": "course.grades.tables",
    "course.terms": "course.settings.grading_config",
    "course.type_checkers": "course.distribution.type_checkers",
    "course.unread": "course.submissions.unreadable",
    "course.unreadable": "course.submissions.unreadable",
    "course.update": "course.distribution.update",
    "course.workbook": "course.spreadsheets.xlsx_writer",
    "edn": "checkers.histories.edn",
    "gossip": "maelstrom",
    "gossip.client": "maelstrom.workload",
    "gossip.cuts": "maelstrom.partitions",
    "gossip.demands": "maelstrom.validation",
    "gossip.drive": "maelstrom.driver",
    "gossip.faults": "maelstrom.nemesis",
    "gossip.folder": "cli.gossip_files",
    "gossip.latency": "maelstrom.latency",
    "gossip.load": "maelstrom.load_config",
    "gossip.net": "maelstrom.net_stats",
    "gossip.options": "maelstrom.options",
    "gossip.protocol": "maelstrom.rpc",
    "gossip.results": "maelstrom.results",
    "gossip.services": "maelstrom.services",
    "gossip.show": "cli.gossip_output",
    "gossip.stores": "maelstrom.stores",
    "gossip.topology": "maelstrom.topology",
    "gossip.trial": "maelstrom.standalone",
    "gossip.workload": "maelstrom.workload",
    "gossip.workloads": "maelstrom.workloads",
    "gossip.workloads.broadcast": "maelstrom.workloads.broadcast",
    "gossip.workloads.counters": "maelstrom.workloads.counters",
    "gossip.workloads.echo": "maelstrom.workloads.echo",
    "gossip.workloads.g_set": "maelstrom.workloads.g_set",
    "gossip.workloads.kafka": "maelstrom.workloads.kafka",
    "gossip.workloads.lin_kv": "maelstrom.workloads.lin_kv",
    "gossip.workloads.lock": "maelstrom.workloads.lock",
    "gossip.workloads.transactions": "maelstrom.workloads.transactions",
    "gossip.workloads.txn_list_append": "maelstrom.workloads.txn_list_append",
    "gossip.workloads.txn_rw_register": "maelstrom.workloads.txn_rw_register",
    "gossip.workloads.unique_ids": "maelstrom.workloads.unique_ids",
    "handin": "course.submission_files",
    "handin.archives": "course.submission_files.archives",
    "handin.choice": "course.submission_files.selection",
    "handin.contents": "course.submission_files.contents",
    "handin.files": "course.submission_files.python_files",
    "handin.folder": "course.submission_files.directory",
    "handin.guesses": "course.submission_files.python_files",
    "handin.names": "grading.file_names",
    "handin.notebooks": "course.submission_files.notebooks",
    "handin.nothing": "course.submission_files.selection",
    "handin.scripts": "course.submission_files.notebooks",
    "handin.sources": "course.submission_files.candidates",
    "handin.tar": "course.submission_files.archives",
    "handin.texts": "grading.source_text",
    "histories": "checkers.histories",
    "histories.entries": "checkers.histories.entries",
    "histories.judge": "checkers.histories.judge",
    "histories.models": "checkers.histories.models",
    "histories.multi_register": "checkers.histories.multi_register",
    "histories.operations": "checkers.histories.operations",
    "histories.show": "cli.check_output",
    "kv": "services.kv",
    "kv.client": "services.kv.client",
    "kv.home": "services.kv.node_loop",
    "kv.loss": "services.kv.loss",
    "kv.messages": "services.kv.messages",
    "kv.root": "services.kv.solution",
    "kv.server": "services.kv.server",
    "kv.status": "services.kv.status_codes",
    "kv.stress": "services.kv.stress",
    "kv.stress.client": "services.kv.stress.client",
    "kv.stress.config": "services.kv.stress.config",
    "kv.stress.crowd": "services.kv.stress.clerks",
    "kv.stress.live": "services.kv.stress.report",
    "kv.stress.probe": "services.kv.stress.concurrency",
    "kv.stress.process": "services.kv.stress.server_process",
    "kv.stress.record": "services.kv.stress.clerks",
    "kv.stress.report": "services.kv.stress.report",
    "kv.stress.result": "services.kv.stress.result",
    "kv.stress.run": "services.kv.stress.run",
    "kv.wire": "services.kv.wire",
    "kv.wire.__main__": "services.kv.wire.__main__",
    "nbgrading": "course.nbgrader",
    "nbgrading.ahead": "course.nbgrader.autograde",
    "nbgrading.answers": "course.nbgrader.jobs",
    "nbgrading.begun": "course.nbgrader.generate_assignment",
    "nbgrading.clear": "course.nbgrader.generate_feedback",
    "nbgrading.converter": "course.nbgrader.autograde",
    "nbgrading.exchange": "course.nbgrader.exchange",
    "nbgrading.feedback": "course.nbgrader.feedback_html",
    "nbgrading.giveback": "course.nbgrader.generate_feedback",
    "nbgrading.handout": "course.nbgrader.generate_assignment",
    "nbgrading.homework": "course.nbgrader.autograde",
    "nbgrading.inert": "course.nbgrader.feedback_html",
    "nbgrading.job": "course.nbgrader.jobs",
    "nbgrading.kept": "course.nbgrader.jobs",
    "nbgrading.listing": "course.nbgrader.patches",
    "nbgrading.people": "course.nbgrader.preprocessors",
    "nbgrading.places": "course.nbgrader.paths",
    "nbgrading.points": "course.nbgrader.points",
    "nbgrading.preprocessors": "course.nbgrader.preprocessors",
    "nbgrading.rebuild": "course.nbgrader.staging",
    "nbgrading.settings": "course.nbgrader.config",
    "nbgrading.stage": "course.nbgrader.staging",
    "nbgrading.worth": "course.nbgrader.points",
    "notebook.beside": "grading.notebook.file_sync",
    "notebook.board": "grading.notebook.display",
    "notebook.build": "course.stubs.notebook",
    "notebook.cells": "grading.notebook.cells",
    "notebook.child": "grading.notebook.check_run",
    "notebook.events": "grading.notebook.events",
    "notebook.live": "grading.notebook.live_checks",
    "notebook.magics": "grading.notebook.magics",
    "notebook.screen": "grading.notebook.display",
    "notebook.suite": "grading.notebook.runner",
    "platforms": "course.lms",
    "platforms.download": "course.lms.download",
    "platforms.layouts": "course.lms.platform_naming",
    "platforms.marks": "course.lms.gradebook",
    "platforms.roster": "course.lms.roster",
    "platforms.sorting": "course.lms.submission_writer",
    "platforms.table": "course.spreadsheets.csv_table",
    "platforms.whose": "course.lms.roster_matching",
    "points": "cluster.runner.decorators",
    "processors": "cluster.runner.cpu_affinity",
    "report.account": "report.events.timeline",
    "play.screen": "play._released",
    "report.board": "report.events.state_table",
    "report.cycle": "report.render.cycle",
    "report.drawing": "report.render.diagram_data",
    "report.failure": "report.diagram_files",
    "report.figure": "report.render.html",
    "report.folding": "report.events.folding",
    "report.grades": "report.summary",
    "report.happenings": "report.events.nodes",
    "report.joined": "report.events.operations",
    "report.lanes": "report.events.lanes",
    "report.lasting": "report.events.spans",
    "report.layout": "report.render.layout",
    "report.letters": "report.events.messages",
    "report.makers": "report.events.relevance",
    "report.messages": "report.events.messages",
    "report.moments": "report.events.model",
    "report.operations": "report.events.operations",
    "report.order": "report.events.nodes",
    "report.picture": "report.diagram",
    "report.raft": "suites.raft.diagram",
    "report.raft.account": "suites.raft.diagram.timeline",
    "report.raft.drawing": "suites.raft.diagram.terms_and_logs",
    "report.raft.fault": "suites.raft.diagram.focus",
    "report.raft.group": "suites.raft.diagram.history",
    "report.raft.logs": "suites.raft.diagram.inference",
    "report.raft.reading": "suites.raft.diagram.inference",
    "report.raft.retelling": "suites.raft.diagram.labels",
    "report.raft.weights": "suites.raft.diagram.relevance",
    "report.raft.words": "suites.raft.diagram.labels",
    "report.scene": "report.diagram_input",
    "report.shards": "suites.shards.diagram",
    "report.story": "report.events.timeline",
    "report.svg": "report.render.svg",
    "report.telling": "report.events.messages",
    "report.text": "sanitize",
    "report.weighing": "report.events.relevance",
    "report.words": "checkers.labels",
    "run": "cluster.runner.runs",
    "sandbox": "cluster.sandbox",
    "sandbox.rungs": "cluster.sandbox.levels",
    "sandbox.scratch": "cluster.sandbox.scratch",
    "sandbox.syscalls": "cluster.sandbox.syscalls",
    "secret": "cluster.runner.secret",
    "selection": "grading.selection",
    "smallest": "cluster.shrinking",
    "smallest.same": "cluster.shrinking.same_failure",
    "smallest.search": "cluster.shrinking.search",
    "smallest.shrinker": "cluster.shrinking.shrinker",
    "sources": "book.tooling.import_graph",
    "store": "services.store",
    "store.caller": "services.store.client",
    "store.code": "services.store.solution",
    "store.demo": "services.store.demo",
    "store.gateway": "services.store.gateway",
    "store.moving": "services.store.demo",
    "store.replica": "services.store.replica",
    "store.shards": "services.store.shards",
    "store.shop": "services.store.ticket_shop",
    "stubs": "course.stubs",
    "stubs.handout": "course.stubs.generate",
    "stubs.markers": "course.stubs.markers",
    "stubs.source": "course.stubs.source",
    "stubs.tree": "course.stubs.generate",
    "submission": "grading.validation",
    "suites.exactly_once.appends": "suites.support.appends",
    "suites.exactly_once.played": "suites.exactly_once.fakes",
    "suites.exactly_once.store": "suites.exactly_once.harness",
    "suites.gossip.additions": "suites.gossip.counter_scenarios",
    "suites.gossip.broadcasts": "suites.gossip.broadcast_scenarios",
    "suites.gossip.logs": "suites.gossip.log_scenarios",
    "suites.gossip.moments": "suites.gossip.restarts",
    "suites.gossip.transactions": "suites.gossip.transaction_scenarios",
    "suites.kv.fakes": "suites.support.fake_clerk",
    "suites.kv.fates": "suites.kv.attempts",
    "suites.kv.played": "suites.support.fake_clerk",
    "suites.kv.store": "suites.kv.harness",
    "suites.lease.holders": "suites.lease.harness",
    "suites.limits": "cluster.runner.deadlines",
    "suites.lock.fake_store": "suites.support.fake_store",
    "suites.lock.rooms": "suites.lock.critical_sections",
    "suites.lock.store": "suites.support.fake_store",
    "suites.mapreduce.witness": "suites.mapreduce.call_log",
    "suites.marks": "suites.support.marks",
    "suites.message_faults": "cluster.message_faults",
    "suites.messages": "cluster.message_faults",
    "suites.raft.figure3": "suites.raft.invariants",
    "suites.raft.stage": "suites.raft.harness",
    "suites.replicated.played": "suites.replicated.fakes",
    "suites.replicated.requests": "suites.support.requests",
    "suites.replicated.scripted": "suites.support.scripted_group",
    "suites.replicated.stage": "suites.replicated.harness",
    "suites.shards.played": "suites.shards.fakes",
    "suites.shards.played_moves": "suites.shards.move_checking_groups",
    "suites.shards.stage": "suites.shards.harness",
    "suites.shards.town": "suites.shards.deployment",
    "suites.storage.crashes": "suites.storage.crash_simulation",
    "suites.storage.killing": "suites.storage.crash_loop",
    "suites.storage.real_kills": "suites.storage.sigkill",
    "suites.support.final_checks": "cluster.runner.final_checks",
    "typed": "text_files",
    "violation": "cluster.runner.violation",
}

NAMES: dict[str, str] = {
    "__main__": "VERBS=COMMANDS",
    "checkers.ahead": "Ahead=Lookahead READS=_LOOKAHEAD_READS",
    "checkers.calls": "Part=Subhistory calls_for=_operation_calls in_own_order=_with_program_order",
    "checkers.check": """
        GROWTH=_ROUND_GROWTH ROUND=_FIRST_ROUND_STATES STATES=DEFAULT_BUDGET
        are_apart=ordered_without_ties decide=_try_fast_path parts=split_by_key wrong=_violation""",
    "checkers.deciders.chains": """
        _Bounds _Chains Chances=_PendingWrites State=_StateInfo UNKNOWN=_UNMENTIONED""",
    "checkers.deciders.conflict": "Decider=FastPath must_begin=require_initial_state",
    "checkers.deciders.counter": """
        _Schedule Want=_Demand limits=_last_read_by_count number_of=_adds_seen
        step_of=_common_amount""",
    "checkers.deciders.ladder": "Ladder=TransitionTimes follow=_next_intervals",
    "checkers.deciders.lock": "Tenure=_Hold overlap=_find_overlap take=_record_success",
    "checkers.deciders.log": """
        Entries=_ConstraintBuilder appends_of=_appends_in_range place_of=_returned_index
        read=_collect_constraints""",
    "checkers.deciders.succession": """
        Read=CollectConstraints Shown=Observation Succession=StateConstraints
        Trouble=Contradiction""",
    "checkers.deciders.versions": """
        NEVER=_INVALID_VERSION PAIR=_PAIR_TYPES puts_of=_puts_in_range read=_collect_constraints
        read_version=_returned_version take_other=_record_version_mismatch take_put=_record_put
        take_refusal=_record_maybe take_value=_record_new_value version_of=_expected_version""",
    "checkers.deciders.zones": "WhoT=PayloadT clash=are_unorderable clashing=find_unorderable",
    "checkers.evidence": """
        EFFORT=DEFAULT_EFFORT Exhausted=EffortExhausted Pruning=Minimizer SMALL=_SMALL_SUBHISTORY
        WINDOW=_INITIAL_WINDOW contradiction=search_relaxed in_order=_with_program_order
        of_conflict=minimize_conflict of_search=minimize_search_failure""",
    "checkers.final_counter": """
        SHOWN=_MAX_LISTED Sums=SubsetSums beyond=_find_out_of_range_read _delta
        figures=_statistics happened=_may_have_applied inexact=_find_wrong_final_read
        perhaps=_describe_unknown_adds suspects=_suspect_adds""",
    "checkers.hunt": """
        Hunt=SearchSpace IDLE=_UNOBSERVABLE classes=_equivalence_classes
        likeness=_equivalence_key""",
    "checkers.model": "Known=TaggedHook SOME=VARIADIC one_of=membership_test",
    "checkers.models.cas_store": """
        alone=_why_impossible _effect leads=_can_lead_to noticed=_observable_writes
        plain=as_register_operation tell=_describe""",
    "checkers.models.collections": """
        alone=_why_impossible collect=_apply_set continues=_is_prefix count=_apply_counter
        entries=_log_response includes=_is_subset members=_set_response
        noticed=_observable_writes record=_apply_log tell=_describe""",
    "checkers.models.key_value": """
        alone=_why_impossible leads=_can_lead_to noticed=_observable_writes tell=_describe""",
    "checkers.models.lock": "alone=_why_impossible claim=_summarize tell=_describe",
    "checkers.models.registers": """
        alone=why_impossible leads=can_lead_to noticed=observable_writes tell=describe""",
    "checkers.models.versioned_store": """
        alone=_why_impossible claim=_summarize denied=_describe_rejected_put tell=_describe""",
    "checkers.offsets": """
        Places=Assignments backward_sends=find_reordered_send misplaced=collect_assignments
        missing_at_end=find_lost_message unanswered=find_failed_final_request
        wrong_lists=find_wrong_listing wrong_polls=find_wrong_poll""",
    "checkers.offsets.commits": """
        Known=_HighestOffsets ended=_response_time ignored=_describe_stale_listing
        learn=_update_highest older_than_last=find_stale_listing
        too_little=_find_decreasing_listing too_much=_find_uncommitted_offset
        wrong_lists=find_wrong_listing""",
    "checkers.offsets.figures": "_known_since _worst_lag",
    "checkers.offsets.order": """
        backward=_check_increasing backward_sends=find_reordered_send behind=_messages_after
        missing_at_end=find_lost_message skip=_check_no_skip wrong_polls=find_wrong_poll""",
    "checkers.offsets.places": """
        Place=Assignment Places=Assignments collision=_check_offset_unique
        early=_find_unexpected_message impossible=_check_was_sent misplaced=collect_assignments
        moved=_check_message_unique sightings=_reported_offsets""",
    "checkers.offsets.records": """
        LAST=_FINAL_REQUESTS LISTS=_LISTINGS _POLLS
        SECOND=autograder.checkers.kafka_log.stats:SECOND asked=requested_offsets
        good=autograder.checkers.calls:succeeded told=describe_witness
        unanswered=find_failed_final_request""",
    "checkers.search": "Hunt=SearchSpace",
    "checkers.sentences": """
        SHOWN=_MAX_LISTED digits_for=_decimal_places listed=_list_operations
        reply=describe_outcome sentence=explain_counterexample told=_describe""",
    "checkers.sets": """
        PLAIN=_PLAIN_TYPES SECOND=autograder.checkers.kafka_log.stats:SECOND
        end_of=_response_time figures=_statistics impossible=_find_impossible_read _keys_of
        known_since=_first_proofs lost=_find_lost_element refused=_was_rejected
        told_of=_describe_proof unanswered=failed_final_read
        why_impossible=_explain_impossible_read""",
    "checkers.timeline": "NEAR=_SEARCH_WINDOW",
    "checkers.transactions.converged": """
        Last=FinalReads diverged=divergent_reads last_reads=final_reads lost=lost_writes
        unanswered=failed_final_transactions where=_location youngest=final_values""",
    "checkers.transactions.cycles": """
        ALL=_DATA_KINDS COMPONENTS=_MAX_COMPONENTS READS=_G1C_KINDS STARTS=_MAX_START_NODES
        TIMES=_ORDER_KINDS WRITES=_G0_KINDS apart=_nonadjacent_cycles circles=short_cycles
        expanded=_split_merged_edges name_of=_classify plain=_any_cycles _severity
        shortest=_shortest_cycle turned=_rotate whole=_subgraph""",
    "checkers.transactions.graph": "Because=OrderingRule",
    "checkers.transactions.judge": """
        _anomalies bare=_base_name counts=_count_by_status _is_forbidden rank=_severity""",
    "checkers.transactions.lists": """
        Seen=ListRead _UNREAD begins=_is_prefix depend=_add_key_dependencies
        overwrites=_add_write_dependencies since=_format_from_divergence unread=unread_appends""",
    "checkers.transactions.observed": """
        _anomaly malformed=malformed_replies of_read=_check_read of_value=_check_value
        own_writes=internal_inconsistencies sees=_sees_own_writes shown=_describe_read
        suspicious=invalid_reads""",
    "checkers.transactions.order": """
        by_client=_process_edges by_time=_real_time_edges ended=_response_time
        has_ended=_has_committed in_order=add_order_edges""",
    "checkers.transactions.registers": """
        AFTER_READ=_READ_THEN_WROTE IN_TIME=_RETURNED_BEFORE OWN=_WROTE_TWICE Seen=ExternalRead
        Touch=_Access anti_dependencies=_add_anti_dependencies at_the_end=_order_final_values
        in_order=_order_by_time overwrites=_add_write_dependencies
        read_dependencies=_add_read_dependencies walk=_order_within_transaction""",
    "checkers.transactions.transaction": """
        Fate=Status Micro=MicroOp Record=TransactionIndex fits=_has_read_type gave=format_read
        misshapen=reply_mismatch note_writes=_index_writes observed=_observed_open_transactions
        record=index_transactions transaction=parse_transaction""",
    "checkers.transactions.updates": "changed=_read_then_written",
    "checkers.transactions.versions": "Versions=VersionOrder in_words=explain_order",
    "checkers.transactions.words": """
        ORDERS=_ORDER_CLAUSES SHOWN=_MAX_LISTED anomaly=cycle_anomaly _evidence
        forbidden=failure_message step=_explain_edge""",
    "checkers.unique": """
        SHOWN=_MAX_LISTED identity=json_key no_id=_find_null_id repeated=_find_duplicate""",
    "cli.assignment": "settings_near=autograder.course._released:settings_near",
    "cluster.chance": """
        Chance=FaultReplay HEALTHY=_ON_TIME Names=MessageNamer NoticedRandom=CountingRandom
        STRINGS=_JSON_STRING _short_name""",
    "cluster.client": "_decode_body read_reply=_decode_reply",
    "cluster.cluster": """
        FIRST_PID=autograder.cluster.simulation:FIRST_PID
        START_LIMIT=autograder.cluster.simulation:START_LIMIT""",
    "cluster.complaints": """
        ERROR=_EXPECTED_ERROR MESSAGE=_EXPECTED_MESSAGE SHOWN=EXCERPT_BYTES endless=line_too_long
        misfit=invalid_reply see=cite shown=excerpt""",
    "cluster.engine": "CANCELS=_CANCEL_ATTEMPTS PARTING=_SHUTDOWN_TIMEOUT",
    "cluster.files": "Leave=CrashDecision Touch=FileAccess",
    "cluster.hosts.calls": """
        Calls=MessageIdMapper _decode_body number_in=_read_id shifted=_shift_id""",
    "cluster.hosts.command": """
        Answer=InitReply CommandBody=CommandHandle Other=AnyMessage PARTING=EXIT_TIMEOUT
        PATIENCE=INIT_TIMEOUT STARTER=INIT_SENDER command_of=_build_command ending=_describe_exit
        in_words=_natural_order init=encode_init _is_other_message""",
    "cluster.hosts.inline": "_FIRST_ID InlineBody=InlineHandle _REAL_ID STEP=_ID_STEP",
    "cluster.hosts.intake": """
        FILES=MAX_FILES Intake=RunQuota LOOKS=SCAN_INTERVAL Quota=DirectoryQuota
        REPORTED=MAX_REPORT_BYTES STORED=MAX_STORED_BYTES sizes=disk_usage""",
    "cluster.hosts.process": """
        _CLOCK_SLACK Forked=ForkedProcess PATIENCE=POLL_INTERVAL VirtualBody=SteppedHandle
        WallBody=RealTimeHandle require_confined=autograder.cluster.hosts.forked:require_confined
        DUMP_PAUSE=autograder.cluster.hosts.forked:_DUMP_PAUSE
        OUTPUT=autograder.cluster.hosts.forked:_MAX_OUTPUT_BYTES
        SAID=autograder.cluster.hosts.forked:_MAX_REASON_BYTES
        holds_up=autograder.cluster.hosts.forked:blocks_signal""",
    "cluster.hosts.thread": "PARTING=_JOIN_TIMEOUT ThreadBody=ThreadHandle",
    "cluster.hosts.watch": "BACKSTOP=REAL_TIME_LIMIT BUSY=BUSY_STATES Watch=Watchdog",
    "cluster.member": """
        Absorb=autograder.cluster.hosts.base:ReportHandler
        Body=autograder.cluster.hosts.base:NodeHandle
        Fate=autograder.cluster.hosts.base:ExitStatus Host=autograder.cluster.hosts.base:Host""",
    "cluster.network": """
        Installed=InstalledRule LEAST_DELAY=_MIN_DELAY MOST_DELAY=MAX_DELAY Wire=WireMessage
        require_text=_require_utf8""",
    "cluster.plan": """
        FATE=_DELAYS_PATTERN Fate=Delays LOOP=_LOOP_PATTERN MOST=_MAX_ROUNDS NOTHING=_EMPTY_PLAN
        as_ranges=_format_ranges from_ranges=_parse_ranges read_plan=parse_plan""",
    "cluster.runner.runs": """
        Judgment=autograder.cluster.runner.judgment:Judgment
        failure_message=autograder.cluster.runner.judgment:failure_message
        with_output=autograder.cluster.runner.judgment:with_output""",
    "cluster.sessions": """
        Calls=Invocations SessionLost=autograder.cluster.errors:SessionLost
        read_result=decode_result _short_json""",
    "cluster.steps": """
        _LAST_LINES LATE=_MAX_CLOCK_LEAD _STEP_COST Steps=Scheduler
        death=_describe_death""",
    "cluster.weather": "Weather=NetworkProfile run_number=seed_for_run",
    "cluster.zygote": "give_away=change_owner",
    "commands.check": "LARGEST=MAX_HISTORY_BYTES",
    "commands.conformance": """
        Item=Guarantee KILLED=_SIGKILL_GUARANTEE keeps=_check_and_print killed=_under_sigkill
        on_folder=_on_directory _on_simulated_disk problem_of=_find_violation _writes_to_disk""",
    "commands.gossip_test": """
        CALM=_RECOVERY_TIME FAULTS_IN_WORDS=_FAULTS_HELP LONGEST=_MAX_TIME_LIMIT _NODES Tail=LiveLog
        _UNREPEATED calm_of=_recovery_time interrupting=_interrupt_on_signals
        put_through=_run_and_report read=_build_config repeating=_reproduce_command""",
    "commands.grade": """
        EVERY=_SEARCHES choose_labs=_select_labs grade_onto_page=_grade_to_html
        _grade_with_progress write_down=autograder.grading.grade:append_to_journal""",
    "commands.grade_class": """
        INTERRUPTED=_EXIT_INTERRUPTED Ours=_InternalError
        Rate=autograder.cli.grade_class_output:_RateColumn ended_by_interrupt=_saving_on_interrupt
        others=autograder.cli.grade_class_output:_describe_other_records place_of=_open_grader
        progress_of=autograder.cli.grade_class_output:_progress_callback progress_on=show_progress
        refusing=reporting_errors show=print_summary
        warnings=security_warnings write_some=_write_partial_tables""",
    "commands.handout": "fill=_write_directory",
    "commands.kv": "VERBS=_COMMANDS",
    "commands.kv_client": """
        LONGEST=_MAX_TIMEOUT Question=Operation Unknown=UnknownOutcome ask=_run_operation
        ask_clerk=_call_clerk _clerk_option in_words=clerk_errors _server_option""",
    "commands.kv_options": "HERE=DEFAULT_ADDRESS join=format_address loading=load_errors",
    "commands.kv_serve": "ending=_exit_error serve_until_told=_serve_until_signal",
    "commands.kv_stress": "PROBE=_PROBE_SECONDS failing=_run_errors _print_example _run_all",
    "commands.lab": "Lab=Solution load_lab=load_solution",
    "commands.mapreduce": """
        _COORDINATOR _app_option bar=_progress_bars _files_argument finish=_complete_bar
        inputs_below=_input_paths read_settings=_parse_settings _reduces_option _root_option
        _set_option""",
    "commands.options": "root_of=solution_dir_option some_root=_default_root",
    "commands.real": """
        Failure=RunError Refusal=InputError can_be_host=_is_valid_host read_address=parse_address""",
    "commands.store": "VERBS=_COMMANDS",
    "commands.store_client": "ask=_run_operation",
    "commands.store_demo": """
        DRAWN=_REFRESH_RATE KEYS=_KEY_HELP SHARD=_SHARD_SYMBOL conclude=_report_verdict
        keys=_keyboard picture=_render play=_run_with_display table_of_groups=_group_table
        table_of_servers=_server_table""",
    "commands.store_groups": """
        LONG=_TIMEOUT asked=_call_with_timeout load=_load_solution look=_fetch_config
        move=_reconfigure must_be_ready=_check_ready refuse_taken=_check_names show=_print_config""",
    "commands.store_options": "GROUP=_DEFAULT_PEERS",
    "commands.store_serve": "hold=lock_directory _open_gateway run_until_told=_run_until_signal",
    "commands.stress": """
        INPUTS=_MAX_INPUTS INPUT_WORDS=_MAX_INPUT_WORDS KILLS=_MAX_KILLS LIFE=_MAX_KILL_DELAY
        SIDE_BY_SIDE=_PARALLEL_JOBS Saboteur=KillingLauncher Stress=StressTest Tally=HostStats
        _WORDS _trials""",
    "course.batch": """
        Grade=Grader _grade_student keep=autograder.course._released:keep noted=_with_note""",
    "course.class_report.attribution": """
        LIVENESS=autograder.course.class_report.older_verdicts:LIVENESS""",
    "course.chosen": """
        Chosen=LoadedSettings NAME=_FILE_NAME choose=find_settings shown=display_path""",
    "course.elsewhere": """
        ANSWER=_CONNECT_TIMEOUT AT_ONCE=MAX_IN_FLIGHT Errand=_Task Location=_SchedulerFile
        OPEN=_TCP SAFE=_TLS STARTED=_FIRST_WORKER_TIMEOUT address_in=_read_address
        connected=_connect read_location=_decode_scheduler_file run=_grade_on_worker
        settle=_describe_worker workers_of=connect_to_workers""",
    "course.export": """
        BESIDE=METADATA_FILES HANDOUT=_HANDOUT_README JUDGE=_EXPORTED_DIRS PACKAGE=_LABS_INIT
        START=_START_README _check_stubs filled=_render_readme hand_out=write_handout
        is_handed_out=_is_for_students judging_files=exported_files kinds=_exported_suffixes
        source_of=source_path start=write_workspace write=_copy_files""",
    "course.former": """
        FORMER=RENAMED_TESTS current=current_name moves=resolve_renames remarks=describe_renames""",
    "course.gradescope": "Entry=TestEntry _STATUS entry=_build_entry results_of=build_results",
    "course.handed_in": """
        IMPORTED=_IMPORT below=lab_dependencies collect_with_others=collect_with_dependencies
        handed_in=collect_submission""",
    "course.kept": "NEWER=_NEWER_TEST_REASON as_of_today=update_to_current_suite",
    "course.leash": "hold=_watch_parent",
    "course.ledger": """
        load_policy=autograder.course.grades.policy:load_policy
        require_current=autograder.course._released:require_current""",
    "course.lms.platform_naming": "MONTHS=autograder.course.settings.platform_times:MONTHS",
    "course.nbgrader.config": """
        ASSIGNMENT_PREPROCESSORS=autograder.course.nbgrader._released:HAND_OUT""",
    "course.nbgrader.jobs": "read_answers=autograder.course._released:read_answers",
    "course.nbgrader.points": """
        load_course_settings=autograder.course.nbgrader.assignments:load_course_settings""",
    "course.nbgrader.policy": """
        ExplainGrade=autograder.course.nbgrader.generate_feedback:ExplainGrade
        ExportWithPolicy=autograder.course.nbgrader.export:ExportWithPolicy
        has_own_late_policy=autograder.course.nbgrader.assignments:has_own_late_policy""",
    "course.one": """
        LARGEST=autograder.course.files:_MAX_FILE_BYTES
        MOST=_MAX_MESSAGES Result=GradingResult SHOWN=DISPLAY_DIR
        STOPPED=_NO_VERDICT_REASON Status=GradingStatus bounded=read_with_size_limit
        brief=_truncate_evidence complete=_normalize_grade digest=hash_files
        failed=internal_error_result grade_one=grade_submission journal=_read_journal
        parts=autograder.course.files:_iter_names_and_contents
        read=_read_result read_grade=decode_grade
        read_test=decode_test_verdict rename_root=_rewrite_diagram_paths result=_build_result
        undecided=build_partial_grade""",
    "course.package": """
        _EXECUTABLE MOMENT=_TIMESTAMP PLAIN=_REGULAR _PRIVATE _README _RUN _SETUP
        contents=_zip_entries pack=write_zip plan_of=_build_plan""",
    "course.process": """
        Ended=ExitInfo GRACE=_KILL_TIMEOUT TAIL=_STDERR_TAIL_BYTES end=_kill_group run=run_grader
        tail=_read_tail""",
    "course.result_store": "atomic_write=autograder.course.files:atomic_write",
    "course.rows": """
        FORMULA=autograder.course.spreadsheets.cells:_FORMULA_PREFIXES
        safe=autograder.course.spreadsheets.cells:escape_cell
        CELL=MAX_CELL_LENGTH Test=TestScore _cell_text _cell_value
        heading=header_row row_of=build_row text_of=row_json values=row_cells""",
    "course.settings": """
        LARGEST=_MAX_FILE_BYTES TOML=_TOML_TYPE_NAMES apply=apply_weights _check_name _check_test
        converted=_convert counted=included_tests in_words=_reword_for_toml
        lab_settings=_parse_lab_settings renewed=_rename_tests reweighed=with_weight
        settings_of=parse_settings tell=warn_once weighed=_apply_lab_weights""",
    "course.spinning": """
        Activity=_CpuSample LOOK=_SAMPLE_SECONDS PATIENCE=VERDICT_TIMEOUT SPINS=_LEGACY_MESSAGE
        activity=_sample is_stopped=_failed_on_loop not_run=mark_not_run
        own_loops=count_dominant_loops spinning=_has_busy_descendant verdicts_in=_count_verdicts""",
    "course.store": """
        Kept=StoredStudent Named=RecordOwner Store=ResultStore UNFINISHED=TEMP_PREFIX
        Version=_FormatHeader key_of=cache_key read_record=decode_record read_version=decode_format
        writing=autograder.course.files:atomic_write""",
    "course.stubs.excerpts": "rule_body=autograder.course._released:rule_body",
    "course.stubs.outlines": """
        edition_has_outlines=autograder.course._released:edition_has_outlines
        remove_outlines_in=autograder.course._released:remove_outlines_in
        strip_outlines=autograder.course._released:strip_outlines""",
    "course.submission_times": """
        Times=autograder.course.submissions.receipts:Times
        read_times=autograder.course._released:read_times""",
    "course.submissions": """
        LONGEST=MAX_NAME_LENGTH PLAIN=SAFE_BYTES is_folder=is_real_directory
        passed_over=_describe_skipped students_in=list_students""",
    "course.table_rows": "escape_cell=autograder.course.spreadsheets.cells:escape_cell",
    "course.tables": """
        MOST=_MAX_LISTED NOTHING=EMPTY_SUBMISSION_HASH Sums=ClassSummary heading=header_row
        row_of=build_row safe=escape_cell text_of=row_json _write_page""",
    "course.terms": "Refused=CourseError Terms=GradingConfig best_rung=_best_sandbox_level",
    "course.unread": """
        FOLDERS=MAX_DIRECTORIES NO_HAND_IN=_IGNORED_NAMES PER_FOLDER=_MAX_ENTRIES
        SAID=UNREADABLE_PREFIX SHOWN=_MAX_NAMES entries=_list_directory names_in=_find_files
        unread=describe_unreadable""",
    "edn": "DEEPEST=MAX_DEPTH",
    "gossip.client": "Names=ClientNames",
    "gossip.cuts": """
        CUTS=PARTITIONS SHOWN=_MAX_DESCRIBED apart=links_between between=links_from
        cut=drop_links groups=two_groups one=isolate_one partition=random_partition
        ring=majorities_ring told=describe_links""",
    "gossip.demands": """
        Demands=MessageValidator FEW=BASE_LIMIT FLOOD=PER_NODE_PAIR FOR_EACH=PER_OPERATION
        MOST=MAX_MESSAGES""",
    "gossip.drive": """
        Meanwhile=Scenario Pacer=Generator ask_last=_run_final_operations client=new_client
        moments=_start_times nothing=_do_nothing ours=_internal_error put_through=run_load""",
    "gossip.faults": """
        AGAIN=_RETRY_DELAY COPIES=_DUPLICATION_RATES Harm=ActiveFault
        LATE_COPY=_MAX_DUPLICATE_DELAY LEAST=_MIN_DURATION LOSS=_LOSS_RATES MOST=_MAX_DURATION
        SLOW=_MAX_STEP_TIME Spell=FaultPeriod Stage=Targets cut_services=_partition_services
        cutting=_partition_with down=_crashed _duplicate _kill _lose _lose_power
        occupied=_reserved of_servers=only_between_servers _pause _paused ruled=_with_rule _slow
        _slowed some=_choose_victims spell=_draw_duration _toggle trouble=run_nemesis
        what=describe_fault whole=_finish_despite_cancel""",
    "gossip.folder": """
        asking=with_edn_keys folder_for=output_directory lines_of=history_txt_lines
        write=write_files""",
    "gossip.load": "PREPARING=MIN_SETUP_TIMEOUT",
    "gossip.net": "count=count_messages",
    "gossip.options": """
        CLASS=_CLASS_DEFINITION _DASHES LEAST_TIMEOUT=_MIN_LIN_KV_TIMEOUT MOST_NODES=MAX_NODES
        Order=RunConfig _PACKAGE _TOTAL WITHOUT_LAST=WITHOUT_FINAL_READS
        absolute=_absolute_if_file _find_class must_be_typed=reject_long_dashes
        read_availability=parse_availability read_concurrency=parse_concurrency
        read_faults=parse_faults read_list=parse_list read_names=parse_node_names
        read_settings=parse_settings timeout_of=client_timeout why_not=_explain_missing_program""",
    "gossip.protocol": """
        collections_of=_collection_fields _empty_for_null filled=_fill_null_collections""",
    "gossip.results": """
        GOOD=_VALID LOOKS=_NEED_EXISTING_KEY REFUSALS=_EXPECTED_ERRORS Said=Validity _UNKNOWN
        answered=_check_any_succeeded availability_of=_check_availability begun=_fault_count
        counts=_summarize_counts ending=completion_type few=_describe_unused_fault
        met=_operations_during _ok_fraction plain=_operation_to_json results=build_results
        said_of=_to_validity stats_of=_operation_stats unknowns=_reasons_for_unknown _worst""",
    "gossip.services": """
        LARGEST=MAX_VALUE_BYTES Oracle=TimestampOracle REMEMBERED=_DEDUPLICATION_WINDOW
        ROOM=MAX_STORE_BYTES compared=_compare_and_set existing=require_value form=canonical_json
        shown=_excerpt""",
    "gossip.show": """
        NOUNS=_FAULT_NOUNS SHOWN=_MAX_EVIDENCE _STYLES VALUE=_MAX_VALUE_CHARS
        evidence_of=_evidence_lines figures_of=_summary_fields grid=_new_grid _net_table
        _operations_table show=print_result _span struck_in=summarize_faults table=_new_table""",
    "gossip.stores": "Act=Update GOSSIP=_SYNC_INTERVAL SKEW=_MAX_SKEW take=_keep_latest",
    "gossip.trial": """
        END=_COMPLETION_ALLOWANCE EVENTS=_MAX_EVENTS START=_STARTUP_ALLOWANCE
        attempt=run_workload go_through=_run_test judged=_check_history look=_watch_periodically
        settings_of=_runner_settings""",
    "gossip.workloads.broadcast": "Done=autograder.maelstrom.rpc:EmptyReply",
    "gossip.workloads.counters": """
        Done=autograder.maelstrom.rpc:EmptyReply LEAST=_MIN_DELTA MOST=_MAX_DELTA""",
    "gossip.workloads.g_set": "Done=autograder.maelstrom.rpc:EmptyReply",
    "gossip.workloads.kafka": "Done=autograder.maelstrom.rpc:EmptyReply",
    "gossip.workloads.lin_kv": """
        AT_ONCE=_CLIENTS_PER_KEY BY_THEN=_FIRST_WRITE_BY
        Done=autograder.maelstrom.rpc:EmptyReply LONG=_OPERATIONS_PER_KEY""",
    "gossip.workloads.lock": """
        ASKED=_ATTEMPTS_ON_ABANDONED Done=autograder.maelstrom.rpc:EmptyReply
        GONE=_ABANDON_RATE not_given_back=_find_rejected_release""",
    "gossip.workloads.transactions": "Keys=KeyGenerator",
    "grading.grade": "Collector=VerdictCollector Order=GradingRequest shown=_display_path",
    "grading.notebook.file_sync": """
        WriteAction=autograder.grading.notebook.file_cells:WriteAction
        install_writefile=autograder.grading.notebook.file_cells:install_writefile""",
    "grading.notebook.live_checks": """
        ChecksInterrupted=autograder.grading.notebook.check_run:ChecksInterrupted
        RunnerCrashed=autograder.grading.notebook.check_run:RunnerCrashed
        RunnerProcess=autograder.grading.notebook.check_run:RunnerProcess
        run=autograder.grading.notebook.check_run:run""",
    "grading.provenance": "digest=_hash_contents weakest=_weakest_level",
    "grading.sweep.tally": "count_of=counted",
    "grading.tests": "suite_of=autograder.cluster.runner.discovery:suite_of",
    "handin": "HandIn=Submission",
    "handin.archives": """
        BROKEN=ZIP_ERRORS ENTRY=_ZIP_ENTRY_SIGNATURE OUTSIDE=_ESCAPING_PATH
        PACKED=SAFE_COMPRESSION bounded=_read_bounded members=list_members name_of=zip_entry_name
        parts_of=split_member_path _tar_members unpacked=_read_zip_entry _zip_members""",
    "handin.choice": """
        FINDINGS=MAX_WARNINGS HandIn=Submission completed=_fill_in_stubs decide=_choose
        find=_find_candidates has_run=_was_tested_locally others=_describe_duplicates
        shortened=_limit_warnings whence=_describe_origin""",
    "handin.contents": "ARCHIVES=_MAX_ARCHIVES BYTES=MAX_ARCHIVE_BYTES",
    "handin.files": """
        BESIDE=_MAX_ADDED_FILES CANDIDATES=_MAX_CANDIDATES candidates=_ranked_paths
        note_given=_warn_if_provided_file_edited _outside_clones read_added=_read_added_file
        read_beside=find_added_files _read_file read_files=find_named_files""",
    "handin.folder": """
        DEPTH=MAX_DEPTH Folder=Directory IN_ALL=MAX_ENTRIES PER_FOLDER=MAX_DIRECTORY_ENTRIES
        Parts=PathParts SHOWN=_MAX_LISTED_PATHS SKIPPED=SKIPPED_DIRECTORIES Unread=ReadError
        names=format_paths reason=_describe_os_error shown=format_path""",
    "handin.guesses": """
        GUESSES=_MAX_GUESSES _is_missing read_unnamed=find_by_definition
        unnamed=_unrecognized_paths""",
    "handin.names": """
        _ARCHIVE COPY=_COPY_WORDS _COPY_OF _ENDING LONGEST=_MAX_NAME_LENGTH MARKS=_MAX_ENDINGS
        Marks=Affixes PLATFORM=_PLATFORM_PREFIX marks=match_name without_endings=_strip_endings
        without_marks=original_name""",
    "handin.notebooks": """
        FILES=_MAX_FILES_PER_NOTEBOOK NOTEBOOKS=MAX_NOTEBOOKS NOTEBOOK_LIMIT=MAX_NOTEBOOK_BYTES
        handed_out=_handout_cell_ids loose_in=_unlabeled_cells marks_of=_match_notebook_name
        notebooks_for=rank_notebooks odd_cells=_cell_warnings _read_notebook some=_format_ids""",
    "handin.nothing": """
        NO_HAND_IN=_SYSTEM_FILES SHOWN=_MAX_EXPLAINED_FILES handed_in=_relevant_files
        nothing=_explain_empty_submission why_not=_explain_unused""",
    "handin.scripts": """
        COLAB=_COLAB_CELL _ESCAPE JUPYTER=_JUPYTER_CELL _STRING notebook_in=parse_exported_script""",
    "handin.sources": """
        REASONS=_RANK_REASONS Source=Candidate Sources=Candidates best=best_candidate
        changed=is_edited rank=rank_path reason=explain_choice""",
    "handin.tar": """
        BLOCK=_TAR_BLOCK_SIZE DAMAGED=_NOT_AN_ARCHIVE EXTENDED=_TAR_PAX_HEADER Entry=TarEntry
        FILES=_TAR_FILE_TYPES LINKS=_TAR_LINK_TYPES LONG_NAME=_TAR_LONG_NAME NAME=_PAX_PATH
        entries=_tar_entries gunzipped=gunzip name_in=_tar_entry_name size_of=_tar_entry_size""",
    "handin.texts": """
        _CLASS _CODING _FUNCTION WINDOWS=_CP1252_FALLBACK as_windows=_decode_as_cp1252
        defined_in=defined_names _is_utf8 names_encoding=declares_encoding normalised=normalize
        purpose_of=main_definition released=handout_text utf16_of=detect_utf16""",
    "histories.multi_register": "tell=_describe",
    "histories.show": "SHOWN=_MAX_LISTED picture=diagram_page",
    "kv.client": "Bound=_BoundMethod Caller=GrpcCaller DIRECT=NO_PROXY _OPTIONS",
    "kv.home": "Home=NodeLoop OwnThread=ThreadLoop",
    "kv.loss": """
        Dice=RandomLoss Muted=_DiscardingContext Unheard=_Aborted silence=_wait_forever
        silent=_deadline_exceeded""",
    "kv.messages": "read=_from_protobuf write=_to_protobuf",
    "kv.root": """
        METHODS=_STORAGE_METHODS PLAIN=_BASIC_CLERK Root=Solution Unusable=LoadError
        refuse_no_backend=_check_backend""",
    "kv.server": "FAREWELL=_SHUTDOWN_GRACE _OPTIONS SilentHost=IsolatedHost TEXT=_MAX_ERROR_CHARS",
    "kv.status": "MARKED=AMBIGUOUS NoStore=NotAStore SILENCE=NO_REPLY STATUS=_STATUS_BY_CODE",
    "kv.stress.client": """
        Fate=PutOutcome Tally=ClientStats recognise=resolve_maybe sum_of=total_stats""",
    "kv.stress.config": """
        BadConfig=ConfigError LONGEST=MAX_FILE_BYTES WORDS=_JSON_TYPES plain=_reword_error
        refuse_twice=_reject_duplicates""",
    "kv.stress.crowd": "Crowd=ClerkPool",
    "kv.stress.live": """
        _COLUMNS LINES=_MAX_PROGRESS_LINES Lines=_ProgressLines table=_client_table
        watching=progress_display""",
    "kv.stress.probe": """
        MANY=_CONCURRENT_CLIENTS probe=measure_concurrency puts_a_second=_puts_per_second
        _puts_until""",
    "kv.stress.process": """
        PATIENCE=_TIMEOUT SAID=_MAX_STDERR_LINES Serving=ServerOptions address_of=_read_address""",
    "kv.stress.record": "Record=Recorder",
    "kv.stress.report": """
        MEASURED=_COMPARISON_ROWS SOUND=MAYBE_EXPLANATION cells=_comparison_column
        compare=print_comparison counts=_statistics_lines ending=_crash_lines
        latency=_format_latency persistence=_format_persistence say=print_lines show=print_result
        verdict=_verdict_lines""",
    "kv.stress.result": "nearest=percentile",
    "kv.stress.run": """
        Driven=LoadResult GLANCE=_PROGRESS_INTERVAL MOST=MAX_OPERATIONS Order=RunSpec
        PLAIN=NO_BACKEND READING=_READ_BACK_TIMEOUT Tallies=StatsByClient Watch=ProgressCallback
        drive=_run_clients judge=_build_result _make_clients pause=_run_for
        persistence=count_lost_writes read_again=_read_after_restart""",
    "kv.wire.__main__": "FOLDER=DIRECTORY MADE=_GENERATED_FILES",
    "nbgrading.ahead": "grade_ahead=_grade_in_parallel run=_run_job",
    "nbgrading.answers": """
        answers_in=autograder.course._released:read_answers
        parsed=autograder.course._released:read_cells""",
    "nbgrading.begun": "begun=load_source_notebooks restore=_restore_released_text",
    "nbgrading.clear": """
        ClearOwnSolutions=autograder.course.nbgrader.preprocessors:ClearOwnSolutions
        InFeedback=FeedbackPreprocessor
        Processed=autograder.course.nbgrader.preprocessors:Processed
        Resources=autograder.course.nbgrader.preprocessors:Resources""",
    "nbgrading.converter": """
        STAGE=_STAGING_PREFIX install=autograder.course.nbgrader.config:install""",
    "nbgrading.exchange": "FOR_INSTRUCTORS=_INSTRUCTOR_MARKERS",
    "nbgrading.feedback": """
        _STYLE account=render_summary cell_page=render_results
        picture=_render_illustrated_failure section=_render_section stopped=_status_messages
        _undecided_note unknown_cell=render_manual_cell versions=_describe_versions""",
    "nbgrading.handout": "Register=RegisterAssignment",
    "nbgrading.homework": """
        NOT_CONFINED=_NO_SANDBOX_MESSAGE
        is_homework=autograder.course.nbgrader._released:is_homework
        ordinary=autograder.course.nbgrader._released:standard_converter""",
    "nbgrading.inert": "SHOWN=_MAX_TEXT_LENGTH _TAB entities=escape_all plain=clean_text",
    "nbgrading.job": "Grading=GradingContext job_of=create_job",
    "nbgrading.kept": """
        MARK=_STAMP_KEY Mark=Stamp Notebook=StampedNotebook OURS=_METADATA_KEY
        Ours=AutograderMetadata POINTS=_POINTS_FILE VERDICTS=RESULTS_DIR hashed=hash_inputs
        keep_points=save_points mark_in=read_stamp mark_of=compute_stamp
        points_then=read_saved_points put_mark=write_stamp verdicts=grade_or_reuse""",
    "nbgrading.listing": """
        all_folders=_original_get_source_assignments folder_of=step_directory
        _get_source_assignments _get_submitted_timestamp""",
    "nbgrading.people": """
        DECIDED=_MANUAL_GRADES Decided=ManualGrades Remember=SaveManualGrades
        Restore=RestoreManualGrades _is_settled submission=_find_notebook""",
    "nbgrading.places": "folder_of=step_directory",
    "nbgrading.points": "_checksum weigh=update_points",
    "nbgrading.preprocessors": """
        Always=MandatoryPreprocessor _UNDECIDED account_cell=_summary_cell fill=fill_graded_cell
        put=_set_output""",
    "nbgrading.rebuild": """
        MISSING=_MISSING_FILE_COMMENT file_in=file_written_by fill=_fill_notebook _fill_answer
        _fill_file""",
    "nbgrading.settings": """
        GIVE_BACK=autograder.course.nbgrader._released:GIVE_BACK
        GRADE=autograder.course.nbgrader._released:GRADE
        HAND_OUT=autograder.course.nbgrader._released:HAND_OUT
        HERE=autograder.course.nbgrader._released:PACKAGE
        NBGRADER=autograder.course.nbgrader._released:NBGRADER
        find_alembic=autograder.course.nbgrader.patches:_add_alembic_to_path""",
    "nbgrading.stage": """
        HASHABLE=_VALID_SECRET LONGEST=_MAX_EXCHANGE_FILE_BYTES complete=stage_student_work
        place_of=_staged_path prepare=create_staging_directory read=_read_exchange_file
        secret_of=read_secret timestamp_of=read_timestamp""",
    "nbgrading.worth": """
        checks=verdicts_by_cell names_in=_names_of_tests
        settings_in=autograder.course.nbgrader.assignments:load_course_settings
        worths=cell_points""",
    "notebook.beside": """
        Act=autograder.grading.notebook.file_cells:WriteAction
        KEPT=autograder.grading.notebook.cell_record:BACKUP_SUFFIX Saved=SavedNotebook
        act_for=autograder.grading.notebook.file_cells:choose_action content=read_text
        differences=sync_warnings guard=autograder.grading.notebook.file_cells:install_writefile
        guarded=autograder.grading.notebook.file_cells:_writefile lab_in=find_lab same=same_text
        saved_in=read_saved_notebook""",
    "notebook.board": """
        Board=ResultsTable CELL=_CELL_STYLE COLOURS=_COLORS HEIGHT=_FRAME_HEIGHT row=_format_row""",
    "notebook.build": """
        _INCLUDED NOT_MARKDOWN=_MYST_SYNTAX ONLY_IN_THE_BOOK=BOOK_ONLY_TAG
        SCHEMA=_NBGRADER_SCHEMA cells_of=_build_cells checked=_checked_module _code_cell
        _file_cell graded=_add_nbgrader_metadata markdown=_require_plain_markdown _new_cell
        notebook=build_notebook notebooks=build_notebooks _text_cells""",
    "notebook.cells": """
        Built=AutograderMetadata CELLS=MAX_CELLS _EMPTY _FENCED Grading=NbgraderMetadata
        MENDED_LIMIT=_MAX_REPAIR_BYTES RawSheet=RawWorksheet SOURCE_LIMIT=_MAX_SOURCE_BYTES
        Unreadable=InvalidNotebook Written=WrittenFile cell_of=_decode_cell
        continues=_is_continuation decode=_decode_or_default _decode_notebook
        file_of=resolve_file fingerprint=autograder.grading.fingerprints:fingerprint
        mended=_repair_json notes=_describe_irregularities read_about=_read_notebook_metadata
        read_grading=_read_cell_metadata _read_notebook _read_source unfenced=_strip_fence
        written=written_files""",
    "notebook.child": "Child=RunnerProcess Lost=RunnerCrashed TAIL=_STDERR_TAIL_BYTES",
    "notebook.live": """
        Brief=NoTraceback SHOWN=_MAX_FAILURES TOLD=_MAX_ERROR_LENGTH UNDER=_INDENT
        WIDTH=_ERROR_WIDTH checks=_build_request in_lines=wrap_failure
        root_of=find_solution_directory take=autograder.grading.notebook.check_run:_handle_event""",
    "notebook.magics": """
        ABOVE=_PREAMBLE _FUTURE HERE=_HEREDOC _INDENT KEPT=_COMMENT_OR_IMPORT _MAGICS
        TARGET=_REDIRECTION WRITES=_WRITE_COMMAND below=_command_body dedented=_dedent_cell
        header_of=_parse_arguments pieces=split_cell read=_parse_command
        with_lines=_prepend_lines""",
    "notebook.screen": "screen_here=create_screen",
    "notebook.suite": """
        Nothing=SelectionError arguments=pytest_arguments _cannot_run chosen=select_tests
        end_with=_exit_on_eof places=node_ids
        tests_of=autograder.grading.tests:tests_of""",
    "platforms.layouts": """
        moment_in=parse_gradescope_time moment_of=parse_brightspace_time scalar=parse_yaml_scalar
        text_of=read_metadata""",
    "platforms.marks": "number=parse_number",
    "platforms.roster": """
        call_participants=detect_participant_ids described=parse_description plain=normalize_name
        small=normalize_id""",
    "platforms.table": """
        FOR_EXCEL=_SEPARATOR_LINE LARGEST=_MAX_TABLE_BYTES MARK=_BYTE_ORDER_MARK
        OLD_EXCEL=_XLS_SIGNATURE SAMPLE=_SAMPLE_LENGTH _SEPARATORS bytes_of=_read_table_bytes
        cells_of=parse_cells decoded=_decode_table _regularity table_in=_parse_table""",
    "platforms.whose": "letters=unaccented_name",
    "play.replay": """
        MAX_MOVES=autograder.play.run:MAX_MOVES MAX_SECONDS=autograder.play.run:MAX_SECONDS
        MAX_TEXT=autograder.play.moves:MAX_TEXT Request=autograder.play._released:Request
        Screen=autograder.play._released:Screen replay=autograder.play._released:replay""",
    "plugin": """
        JUDGE=SESSION_KEY Judge=autograder.grading.suite_session:SuiteSession OWN_HOST=_DEFAULT_HOST
        arguments=autograder.grading.cluster_runs:_parameter_names
        draw_failure=autograder.grading.cluster_runs:_write_diagrams
        explain=autograder.report.failure_text:format_failure judge_of=suite_session
        judge_test=autograder.grading.cluster_runs:_run_seeds
        make_verdict=autograder.grading.cluster_runs:_build_verdict
        plan_of=autograder.grading.plans:plan_option
        processor=autograder.grading.suite_session:worker_cpu
        show_smaller=autograder.grading.cluster_runs:_with_minimized_run
        test_of=autograder.grading.cluster_runs:_bind_arguments
        SEEDS=autograder.suites.seeds:SEEDS
        SuiteSession=autograder.grading.suite_session:SuiteSession
        format_failure=autograder.report.failure_text:format_failure
        worker_cpu=autograder.grading.suite_session:worker_cpu""",
    "processors": """
        FORKS=CAN_FORK MARK=SOCKET_PREFIX MOST_JOBS=_MAX_JOBS OwnProcessor=CpuReservation""",
    "project": """
        BESIDE=METADATA_FILES COPIES=METADATA_DIR beside=metadata_path
        own_root=default_solution_dir""",
    "report.account": "Account=Timeline Lanes=LaneIndexes",
    "report.cycle": """
        BELOW=_ROW_GAP CHAR=_CHAR_WIDTH EDGE=_MARGIN GAP=_COLUMN_GAP INSIDE=_PADDING
        LEAST=_MIN_HEIGHT LINE=_LINE_HEIGHT MEANING=LEGEND MOST=MAX_TRANSACTIONS
        arrow=_render_arrow drawing=_render_svg drawn=_render_box edge_of=_exit_point
        in_words=describe_cycle label=_edge_label lines_of=_box_lines meaning=_legend
        placed=place_boxes unit=_unit_vector""",
    "report.drawing": """
        LIMIT=MAX_EVENTS cause=_departure_row drawing=build_drawing folds=_fold_labels
        kept=_included_indexes people=_participants place=_lane_index rows=_build_rows""",
    "report.events.blame": "nodes_at_fault=relevant_nodes",
    "report.failure": """
        keep=save_file keep_few=prune_figures keep_figure=save_figure keep_page=save_page
        kept=_read_files scene_of=failure_scene""",
    "report.figure": """
        BARS=_LEGEND_SPANS PAIR=_COLOR_PAIR SAMPLES=_LEGEND_ROWS figure=render_figure
        finding=render_failure heading=render_heading more=_legend
        policy=content_security_policy printed_css=standalone_css sample=_legend_item""",
    "report.folding": """
        FEW=_MAX_OPEN_IF_PASSED FEWEST=_MIN_OPEN LEAST=_MIN_SCORE OPEN=MAX_OPEN
        TELLING=_STRICT_MIN_SCORE THINGS=_NOUNS alone=single_gaps folded=fold_label
        open_moments=select_events thing=_noun""",
    "report.grades": "grouped=group_failures undecided=undecided_suffix",
    "report.happenings": """
        QUIET=_FILE_KINDS SAID=_VERBS VERBS=_FILE_VERBS happening=_node_event
        happenings=node_events touched=_describe_file_operation""",
    "report.joined": """
        LONG=_LONG_RESULT join=_merge joined=merge_with_messages says_more=_adds_information""",
    "report.lanes": """
        ELSEWHERE=SHARED_LANE LANES=_MAX_LANES NAME=_MAX_NAME WORD=_CAMEL_CASE_WORD
        classes_of=_program_names in_words=_split_class_name lane=_make_lane
        lanes_of=assign_lanes named=readable_names natural=natural_key""",
    "report.lasting": """
        BEGINS=_OUTAGE_STARTS ENDS=_OUTAGE_ENDS asked=_operation_spans holding=_lock_span
        holdings=_lock_spans span=_operation_span spans=find_spans spell=_outage_span
        spells=_outage_spans""",
    "report.layout": """
        CELL=CELL_HEIGHT CHARACTER=CHAR_WIDTH LINE=LINE_HEIGHT LINES=_MAX_LINES
        NARROWEST=_MIN_LANE_GAP PAD=ROW_PADDING SHARE=_LANES_SHARE TIME=TIME_WIDTH
        WIDEST=_MAX_LANE_GAP board_below=_board_lines layout=compute_layout shown=_visible_items
        wrapped=_wrap""",
    "report.letters": "LATE=_LATE_MICROS _LOST letter=_message_event letters=message_events",
    "report.makers": """
        PUTS=_WRITE_ARITY Written=KeyValue all_found=values_read found=_values_read_by
        pair=_key_value steps=_micro_ops written=values_written""",
    "report.messages": """
        BODIES=_MAX_TOTAL_BODIES BODY=_MAX_BODY CROWD=_MAX_CLIENTS LEAST_BODY=_MIN_BODY
        LONG=_MAX_DECODED_BYTES Mail=MessageIndex homes_of=_operations_by_sender
        lasts=_is_in_progress running=_operation_at""",
    "report.moments": """
        DETAIL=MAX_DETAIL MARKED=_MAX_EVIDENCE Moment=DiagramEvent TEXT=MAX_LABEL
        identity=operation_id marked=number_evidence""",
    "report.operations": """
        answer_to=_result_label operations=operation_events outcome_look=_outcome_class
        question=call_label""",
    "report.order": """
        ORDER=_FAKE_RAFT_CONTROL is_silent=_is_fake_raft_control ordered=_describe_fake_raft
        words=_describe_command""",
    "report.page": """
        FEW=_MAX_DIAGRAMS HELD=MAX_EMBEDDED_EVENTS _anchor failure=_failure_group
        one_failure=_failure pictured=tests_to_illustrate _problem _summary _table_row""",
    "report.picture": "FRAME=_FRAME_EXTRA_HEIGHT LARGEST=MAX_SVG_BYTES Picture=Diagram",
    "report.raft.account": """
        RaftAccount=RaftTimeline account_of=autograder.report.events.timeline:timeline_for
        names=_lane_names""",
    "report.raft.drawing": """
        BARE=_STRIP_PUNCTUATION BARS=_LEGEND_SPANS CELLS=_LEGEND_CELLS COLOURS=_COLOR_COUNT
        COMMAND=_MAX_COMMAND FINDS=_SHOW_LOGS_BEFORE LINES=_MAX_LINES Rows=RowFinder
        SOON=_LOOKAHEAD_ROWS board=log_board broken=_violation_frames cells_of=_entry_cells
        changing=_rows_with_board colours=_term_colors in_view=_visible_indexes reigns=term_spans
        _views""",
    "report.raft.fault": """
        Fault=Focus _TERM UNSEEN=_LOCAL_EVENTS
        INDEX=autograder.suites.raft.diagram._released:INDEX
        LONG=autograder.suites.raft.diagram._released:LONG
        WORD=autograder.suites.raft.diagram._released:WORD
        breaking=_violating_events fault_of=find_focus last_word=_last_action
        mark=highlight_evidence named=named_entries only=_sole_server told_of=_is_mentioned""",
    "report.raft.group": """
        Group=GroupHistory Held=LogEntry LARGEST=MAX_INDEX Loss=LostEntry Spell=TermPeriod
        same=_is_same_entry""",
    "report.raft.logs": "Logs=LogTracker",
    "report.raft.reading": "Reader=TraceReader body_of=_decode_rpc read=infer_history",
    "report.raft.retelling": """
        BALLOTS=_ELECTION_MESSAGES _QUOTES applied_in=_applied_entry
        applies=_describe_applied deletes=_describe_loss elections=_election_events
        is_over=autograder.report.events.nodes:_is_final_exit
        joined=_merge_applied retell=_relabel retold=relabel_events""",
    "report.failure_text": """
        LABEL_WIDTH=autograder.report.wrapping:LABEL_WIDTH wrap=autograder.report.wrapping:wrap
        terminal_width=autograder.report.wrapping:terminal_width
        wrap_fields=autograder.report.wrapping:wrap_fields""",
    "report.raft.weights": """
        CHANGES=_LOG_CHANGES FATAL=_DISRUPTIONS FEW=_MIN_OPEN Judge=Selector KINDS=_BASE_SCORES
        LEAST=_MIN_SCORE NEVER=_NEVER_SHOWN NOISE=_ROUTINE OFTEN=_MANY_REPEATS OPEN=_MAX_OPEN
        QUIET=_MINOR alike=_duplicate_key stopped=is_undelivered""",
    "report.raft.words": """
        NAME=_MAX_NAME Said=Label after=_append_arguments answered=_describe_reply
        command=_entry_command entry_in=_entry_key listed=_join_names place=_position
        said=describe_rpc sent=_describe_entries shown=format_command""",
    "report.scene": """
        Journey=Transmission body=decode_body end_of=end_time journeys=find_transmissions""",
    "report.shards": """
        ASKED=_CLIENT_REQUESTS GIVEN=_INSTALLED ShardsAccount=ShardsTimeline TAKEN=_FROZEN
        WORD=autograder.report.events.model:WORD
        is_moving=has_shard_moves""",
    "report.story": """
        CLAIM=_MIN_CLAIM FOLDER=_QUOTED_PATH WORD=autograder.report.events.model:WORD
        brief=_shorten_failure finding=_failure_event moments=build_events""",
    "report.svg": """
        CHARACTER=CHAR_WIDTH LABEL=_MAX_LINE_NAME SENTENCE=MAX_SENTENCE STOPS=_LOST_FRACTION
        _SYMBOLS WIDE=_SPAN_WIDTHS WIDEST_CELL=_MAX_CELL_WIDTH _arrow band=_highlight
        barbs=_arrowhead _board content=_elements drawn_cell=render_cell heading=_heading_lines
        lanes=_lifelines lasting=render_span moment=_timestamp named=_line_name _path _row
        shape=render_shape svg=render_svg _text""",
    "report.telling": """
        BODY=_MAX_BODY FIELDS=_MAX_FIELDS LONG=_MAX_DECODED_BYTES LONGER=_LONG_VALUE
        MARK=_PREFIX_LENGTH Maker=FindOrigin OF_THE_CALL=_ENVELOPE_FIELDS field=_describe_field
        fields=_describe_fields shown_body=_format_body told=_describe_message""",
    "report.terminal": """
        _STYLES grouped=autograder.report.summary:group_failures _show_failure _show_lab""",
    "report.text": """
        ANSI=_ANSI_ESCAPE SEEN=MAX_EVIDENCE SENTENCE=MAX_SENTENCE UNFIT=UNSAFE_CHARACTER""",
    "report.weighing": """
        CHANGES=_WRITES FATAL=_NODE_FAULTS Judge=Scorer KEEPING=_DISK_BOOKKEEPING
        MANY=_MUCH_EVIDENCE NAMED=_DIGIT OFTEN=_FLOOD alike=_duplicate_key befalls=_hits_server
        changes=_is_write kind=_category struck=_hit_by_fault
        named=autograder.report.events._released:named""",
    "report.words": """
        BRIEF=SHORT_VERSION FULL=_MAX_FULL LAST=_LIST_TAIL LIST=_MAX_LIST MICROS=_MAX_MICRO_OPS
        SHORT=_MAX_VALUE SPELLED=LONG_VERSION SPOKEN=_DISPLAY_NAMES asked=describe_call
        brief=_short_repr definite=autograder.checkers.calls:is_definite
        duration=format_duration ending=_describe_read
        error=describe_error full=_full_repr in_full=describe_in_full micro=_describe_micro_op
        micros=describe_micro_ops moment=format_time outcome=describe_outcome
        result=format_result said=describe shown=_safe_repr spoken=operation_name
        value=format_value""",
    "run": """
        Found=autograder.cluster.runner.judgment:Judgment
        LAST_LINES=autograder.cluster.runner.excerpt:LAST_LINES
        LONGEST=autograder.cluster.runner.judgment:_MAX_MESSAGE_LENGTH PATIENCE=_SLOW_FAILURE
        PLACES=autograder.cluster.runner.judgment:_LOCATION_FRAMES
        PRINTED=autograder.cluster.runner.excerpt:OUTPUT_HEADING SIGN=labs.node.hosts.output:TAG
        _WALL_HOSTS first_of=autograder.cluster.runner.violation:first_exception
        place_of=autograder.cluster.runner.judgment:_failure_location
        said_by=autograder.cluster.runner.judgment:failure_message
        with_output=autograder.cluster.runner.judgment:with_output
        telling=autograder.cluster.runner.excerpt:notes_to_show""",
    "sandbox": "RUNGS=SANDBOX_LEVELS Rung=SandboxLevel scratch_folder=scratch_directory",
    "sandbox.rungs": """
        _FIRST_UID _LIBRARIES RUNGS=SANDBOX_LEVELS Rung=SandboxLevel
        below_another=_is_inside_another filters=seccomp_filters""",
    "sandbox.scratch": "scratch_folder=scratch_directory",
    "sandbox.syscalls": """
        _AF_UNIX _ALLOWED _CLONE_THREAD EMPTYING=_TRUNCATING _FIOCLEX _FIONBIO _FIONCLEX
        _FIONREAD _FUTEX_CLOCK_REALTIME _FUTEX_PRIVATE _FUTEX_WAIT _FUTEX_WAIT_BITSET _F_DUPFD
        _F_DUPFD_CLOEXEC _F_GETFD _F_GETFL _F_SETFD _F_SETFL LARGEST_SIGNAL=_MAX_SIGNAL
        LOW=_LOW_32_BITS _OWN_SIGNALS _SIGXFSZ _TCGETS UNKNOWN=_UNIMPLEMENTED add=_add_rule
        _allow_bits _allow_opening allow_usual=_allow_unconditional compiled=compile_filter""",
    "secret": "FINGERPRINT=FINGERPRINT_DIGITS MARK=BYTE_ORDER_MARK secret_in=read_secret",
    "selection": """
        NO_ROOTS=_NOT_SOLUTION_DIRS name_suites=substitute_suites read_root=_parse_target""",
    "smallest.same": "_LISTS _NUMBERS _QUOTED sentence=normalize_message",
    "smallest.search": """
        EVENT=_EVENT_COST Kind=PartSelector OVERDUE=_DEADLINE_FACTOR START=_START_COST
        Tried=Candidate WORTH=_MAX_SIZE_RATIO late=_delayed _slices struck=_lost_or_duplicated""",
    "smallest.shrinker": """
        LONGEST=MAX_PLAN_LENGTH SECONDS=CPU_BUDGET SMALL=SMALL_ENOUGH told=describe_reduction""",
    "sources": """
        BODIES=_STATEMENT_FIELDS FOLDERS=SOURCE_DIRS NAMED=_MODULE_IN_STRING
        OTHERS=_NON_DATA_SUFFIXES ROOTS=SOLUTION_DIRS is_specimen=_is_test_input
        labs_below=lab_dependencies name_of=module_name needs=_referenced_modules
        texts=string_literals""",
    "store.caller": """
        Caller=ClientNode PATIENCE=_STATUS_TIMEOUT call=run_client leader_in=find_leader
        look=fetch_statuses status=_fetch_status""",
    "store.code": "Code=Solution _RAFT",
    "store.demo": "AWAY=_DOWNTIME LOOK=_POLL_INTERVAL STARTING=_STARTUP_TIMEOUT",
    "store.gateway": "gateway=_gateway_class message=_message_class",
    "store.moving": "LETTERS=GROUP_NAMES MovingDemo=ShardedDemo",
    "store.replica": "Talking=ReplicaMixin remembered=exposing_raft replica=replica_class",
    "store.shards": """
        Doubts=_AttemptErrors Groups=GroupClient LONGER=_CONTROLLER_TIMEOUT
        PATIENCE=_CLERK_TIMEOUT ShardCode=ShardedSolution configuration=fetch_config
        placed=server_specs""",
    "store.shop": "PAUSE=_MEAN_PAUSE SOLD=_UNSOLD_VERSION now=_now_us",
    "stubs.handout": "ROW=_ROW_WITHOUT_POINTS with_points=_fill_in_points",
    "stubs.markers": "Refused=RegionError regions=find_regions",
    "stubs.source": "Closed=InlineScope",
    "submission": """
        obstacles_in=find_blocking_problems problem_of=file_problem problems_of=find_problems""",
    "suites.exactly_once.appends": """
        END=_TERMINATOR check_old=_check_old_value find=_find_offsets said=describe""",
    "suites.exactly_once.fakes": """
        Address=autograder.suites.support.fake_clerk:Address FakeClerk=NumberingClerk""",
    "suites.exactly_once.harness": "format_call=autograder.checkers.history:format_call",
    "suites.exactly_once.memory": "AT_ONCE=_BURST growth=limit_growth resting=_idle_memory",
    "suites.exactly_once.played": """
        Asked=Request Done=TableEntry PlayedServer=FakeServer RESULTS=_RESULT_FIELDS _TIMEOUT
        _decode_request Address=autograder.suites.support.fake_clerk:Address
        PlayedClerk=NumberingClerk""",
    "suites.exactly_once.store": """
        PATIENCE=OPERATION_TIMEOUT SHORTLY=DELIVERY_TIME TOGETHER=BATCH_TIMEOUT
        each=run_concurrently show=autograder.checkers.history:format_call""",
    "suites.exactly_once.test_delays": "FAR=FAR_DELAY QUICK=TIME_LIMIT",
    "suites.exactly_once.test_losses": "AT_MOST=LOSS_LIMIT",
    "suites.exactly_once.test_sessions": "MANY=MANY_CLERKS",
    "suites.exactly_once.test_store": """
        FAR=HUGE_NUMBER REFUSED=REJECTION_CODES WRONG=MALFORMED code_of=error_code_of""",
    "suites.gossip.additions": """
        MUCH=_LARGE_DELTA add_alone=add_while_isolated add_unheard=add_while_store_unreachable
        add_until_told=_add_until_gossip end=run_final_reads
        must_count_around_news=check_additions_during_gossip
        must_count_beside_a_late_change=check_delayed_store_writes
        must_find_its_count=check_count_recovered must_survive_every_moment=check_crash_points""",
    "suites.gossip.broadcast_scenarios": """
        FaultScript=autograder.suites.gossip.broadcast_faults:FaultScript
        run_broadcast=autograder.suites.gossip.broadcast_faults:run_broadcast
        with_rule=autograder.suites.gossip.broadcast_faults:with_rule
        isolate_each=autograder.suites.gossip.broadcast_faults:isolate_each
        isolate_each_one_way=autograder.suites.gossip.broadcast_faults:isolate_each_one_way
        crash_each=autograder.suites.gossip.broadcast_faults:crash_each
        pause_each=autograder.suites.gossip.broadcast_faults:pause_each
        lose_power_when_acknowledged=autograder.suites.gossip.broadcast_faults:lose_power_when_acknowledged
        crash_busiest=autograder.suites.gossip.broadcast_faults:crash_busiest
        Acknowledgement=autograder.suites.gossip.broadcast_faults:Acknowledgement
        lose_power_in_writes=autograder.suites.gossip.broadcast_faults:lose_power_in_writes
        check_performance=autograder.suites.gossip.broadcast_performance:check_performance
        messages_per_operation=autograder.suites.gossip.broadcast_performance:messages_per_operation
        busiest_since=autograder.suites.gossip.broadcast_performance:busiest_since""",
    "suites.gossip.broadcasts": """
        ALONE=_MESSAGES_PER_NODE APART=_PARTITION_TIME BUSY=_BROADCAST_INTERVAL
        HALVES=_MESSAGES_PER_SIDE LAST=UNUSED_MESSAGE UNHEARD=_ONE_WAY_TIME
        among_servers=autograder.maelstrom.nemesis:only_between_servers
        must_catch_up_while_told_more=check_catch_up_under_load
        must_hold_among_survivors=check_survivors
        must_know_what_all_were_told=check_merge_after_isolation
        must_know_what_both_sides_were_told=check_merge_after_split
        must_know_what_is_told_next=check_broadcast_after_crash
        must_tell_after_a_start=check_resends_after_restart takes=try_broadcast
        ANSWER=autograder.suites.gossip.broadcast_faults:EVENT_TIMEOUT
        DOWN=autograder.suites.gossip.broadcast_faults:_DOWNTIME
        Plan=autograder.suites.gossip.broadcast_faults:FaultScript
        put=autograder.suites.gossip.broadcast_faults:run_broadcast
        under=autograder.suites.gossip.broadcast_faults:with_rule
        cut_each_off=autograder.suites.gossip.broadcast_faults:isolate_each
        cut_each_one_way=autograder.suites.gossip.broadcast_faults:isolate_each_one_way
        crash_each=autograder.suites.gossip.broadcast_faults:crash_each
        pause_each=autograder.suites.gossip.broadcast_faults:pause_each
        lose_power_when_acknowledged=autograder.suites.gossip.broadcast_faults:lose_power_when_acknowledged
        lose_the_busiest=autograder.suites.gossip.broadcast_faults:crash_busiest
        Acknowledgement=autograder.suites.gossip.broadcast_faults:Acknowledgement
        lose_power_in_writes=autograder.suites.gossip.broadcast_faults:lose_power_in_writes
        written=autograder.suites.gossip.broadcast_faults:wait_for_write
        happens=autograder.suites.gossip.broadcast_faults:_wait_briefly
        must_be_cheap=autograder.suites.gossip.broadcast_performance:check_performance
        messages_per_operation=autograder.suites.gossip.broadcast_performance:messages_per_operation
        must_answer=autograder.suites.gossip.broadcast_performance:_check_response_times
        took=autograder.suites.gossip.broadcast_performance:_describe_response""",
    "suites.gossip.log_scenarios": """
        Sent=autograder.suites.gossip.log_faults:Sent
        _DOWNTIME=autograder.suites.gossip.log_faults:_DOWNTIME
        _UNRELIABLE_TIME=autograder.suites.gossip.log_faults:_UNRELIABLE_TIME
        _on_link=autograder.suites.gossip._released:on_link _other_servers=other_servers
        _wait_briefly=autograder.suites.gossip.log_faults:wait_briefly
        crash_each=autograder.suites.gossip.log_faults:crash_each
        isolate_each=autograder.suites.gossip.log_faults:isolate_each
        lose_power_at=autograder.suites.gossip.log_faults:lose_power_at
        unreliable_network=autograder.suites.gossip.log_faults:unreliable_network""",
    "suites.gossip.logs": """
        ANSWERED=_MIN_SUCCESS_RATE AT_ONCE=_BATCH_SIZE
        DOWN=autograder.suites.gossip.log_faults:_DOWNTIME FAR=_SLOW_LINK_DELAY KNOWN=POLL_LAG
        MANY=_MANY_MESSAGES ODD=_UNUSUAL_MESSAGES
        POOR=autograder.suites.gossip.log_faults:_UNRELIABLE_TIME Plan=FaultScript
        SOON=_REPLY_TIMEOUT Sent=autograder.suites.gossip.log_faults:Sent TWINS=_IDENTICAL_ROUNDS
        all_of=poll_all between=autograder.suites.gossip._released:on_link
        commit_at_once=commit_concurrently commit_here_and_there=commit_at_random_nodes
        crash_each=autograder.suites.gossip.log_faults:crash_each
        cut_each_off=autograder.suites.gossip.log_faults:isolate_each
        every_client_lists=_list_at_every_client
        happens=autograder.suites.gossip.log_faults:wait_briefly
        lose_power_at=autograder.suites.gossip.log_faults:lose_power_at
        must_answer=check_availability must_append_once=check_appended_once
        must_be_cheap=check_message_limit must_go_on=check_accepts_sends
        must_guess_no_offset=check_isolated_commits must_keep_many=check_many_messages
        must_keep_odd_messages=check_unusual_messages
        must_keep_the_greatest=check_commit_never_decreases
        must_list_what_was_committed=check_commit_visible
        must_refuse_for_good=check_replies_match_log must_survive_every_moment=check_crash_points
        must_tell_twins_apart=check_identical_messages put=run_kafka rest=other_servers
        start=start_script
        suffer_a_poor_network=autograder.suites.gossip.log_faults:unreliable_network""",
    "suites.gossip.moments": "deaths=each_crash_point",
    "suites.gossip.test_broadcast": """
        BUSIEST=MAX_RATE HEALED=RECOVERY_TIME OWED=BACKLOG QUIET=WINDOW
        must_be_quiet=check_no_storm""",
    "suites.gossip.test_broadcast_fast": "FEWER=FAULT_LOAD",
    "suites.gossip.test_broadcast_few": "FEWER=FAULT_LOAD",
    "suites.gossip.test_counter": "TROUBLED=FAULT_LOAD TURNS=ROUNDS",
    "suites.gossip.test_counter_crdt": "TROUBLED=FAULT_LOAD",
    "suites.gossip.test_echo": "Anything=ArbitraryJsonEcho",
    "suites.gossip.test_pn_counter": """
        TROUBLED=FAULT_LOAD must_keep_ups_and_downs=check_both_totals_survive""",
    "suites.gossip.test_unique_ids": """
        LIVES=INCARNATIONS MANY=LARGE_GROUP MUCH=INITIAL_IDS SOME=IDS_PER_INCARNATION""",
    "suites.gossip.transactions": """
        APART=_PARTITION_TIME COPIES=DUPLICATION MANY=_BACKLOG Micro=MicroOp SAME=_REWRITTEN_KEYS
        SHOWN=_EXPOSED_KEY ask=run_txn must_agree=check_convergence
        must_answer_all=check_all_committed must_keep=check_durable_replication
        must_keep_what_it_showed=check_read_value_survives must_read=check_read
        must_refuse=check_rejected must_see_its_own_write=check_reads_own_write
        must_survive_every_moment=check_crash_points
        must_write_what_is_there=check_same_value_writes until_read=wait_for_value""",
    "suites.kv.fates": "Fate=Attempt Fates=ScriptedAttempts",
    "suites.kv.harness": """
        OPERATION_TIMEOUT=autograder.suites.support.versioned_clerk:OPERATION_TIMEOUT
        MAX_PROCESS_RATE=autograder.suites.support.versioned_clerk:MAX_PROCESS_RATE
        Result=autograder.suites.support.versioned_clerk:Result
        EXPECTED=autograder.suites.support.versioned_clerk:EXPECTED
        GET_RAISES=autograder.suites.support.versioned_clerk:GET_RAISES
        PUT_RAISES=autograder.suites.support.versioned_clerk:PUT_RAISES
        Entry=autograder.suites.support.versioned_clerk:Entry
        format_entry=autograder.suites.support.versioned_clerk:format_entry
        random_updates=autograder.suites.support.versioned_clerk:random_updates""",
    "suites.kv.played": "PATIENCE=_REPLY_TIMEOUT PlayedClerk=FakeClerk",
    "suites.kv.store": """
        ANSWER=RECOVERY_LIMIT BUSIEST=MAX_REQUEST_RATE LONGEST_PAUSE=MAX_RETRY_INTERVAL
        SILENCE=OUTAGE PATIENCE=autograder.suites.support.versioned_clerk:OPERATION_TIMEOUT
        FLOOD=autograder.suites.support.versioned_clerk:MAX_PROCESS_RATE
        Result=autograder.suites.support.versioned_clerk:Result
        GET_RAISES=autograder.suites.support.versioned_clerk:GET_RAISES
        PUT_RAISES=autograder.suites.support.versioned_clerk:PUT_RAISES
        Entry=autograder.suites.support.versioned_clerk:Entry
        show=autograder.suites.support.versioned_clerk:format_entry
        wander=autograder.suites.support.versioned_clerk:random_updates""",
    "suites.kv.test_doubt": """
        BAD=FAILED_ATTEMPTS NEAR=SMALL_DELAY OvertakenByItsCopies=OvertakenByRetry
        asks_for_x=is_put_of_x""",
    "suites.kv.test_faults": """
        NONSENSE=MALFORMED kill_at_its_put=crash_during_put refuse=expect_error""",
    "suites.kv.test_losses": "SILENCE=OUTAGE",
    "suites.kv.test_network": "DISTANCES=LATENCIES twice=duplicate_gets_and_replies",
    "suites.kv.test_pace": """
        NEAR=EXTRA_DELAY SLOWEST=MIN_RATE SLOWEST_UNRELIABLE=MIN_LOSSY_RATE
        count=count_operations""",
    "suites.kv.test_values": """
        ARRIVED=DELIVERY_TIME GROWTH=MAX_GROWTH LIKE=SIMILAR_KEYS MANY=MANY_KEYS
        REFUSED=REJECTED_PUTS SETTLED=WARM_UP_ROUNDS VALUE=VALUE_SIZE""",
    "suites.kv.test_versions": "LATE=autograder.suites.kv.attempts:_DELAY",
    "suites.lease.holders": "AWAY=STORE_LATENCY OVER=EXPIRY_LIMIT",
    "suites.lease.resource": "_decode_use",
    "suites.lease.test_clocks": "SHORT=SHORT_LEASE",
    "suites.lease.test_doubts": "MANY=MANY_HOLDS",
    "suites.lease.test_leases": """
        ALIKE=SIMILAR_NAMES BUSIEST=MAX_REQUEST_RATE FAR=FAR_DELAY LONG=LONG_LEASE""",
    "suites.lease.test_lost_leases": """
        DAY=autograder.suites.lease.test_clocks:DAY NEW=NEWCOMERS QUEUE=WAITERS SHORT=SHORT_LEASE
        late_changes=delay_applied_puts""",
    "suites.lock.rooms": """
        END=FINISH_LIMIT NAP=HOLD_TIME Rooms=CriticalSections SOON=PROGRESS_LIMIT Visit=Occupant
        Visitors=Contenders start_over=start_on_store""",
    "suites.lock.store": """
        Answer=ReplyMode Asked=HandledRequest ROOM=BURST_FACTOR Store=FakeStore
        failure=error_body honest=no_faults in_the_busiest_second=peak_per_second
        late_for=late_maybe_for""",
    "suites.lock.test_holders": "FAR=FAR_DELAY LONG=LONG_HOLD LOOKS=POLLING_TIME",
    "suites.lock.test_maybe": "MANY=MANY_HOLDS late_for=late_maybe_for",
    "suites.lock.test_own_store": """
        over_served_store=on_fake_store over_served_store_with_losses=on_lossy_fake_store
        start_over_own=start_on_own_store""",
    "suites.lock.test_pace": """
        BUSIEST=MAX_REQUEST_RATE CROWD=CLIENTS_PER_PROCESS LONG=STALL SLOWEST=MIN_RATE
        who_asks_most=fastest_poller""",
    "suites.mapreduce.faults": """
        AtFile=AtFileOperation ByChance=RandomCrashes OFTEN=_POLL_INTERVAL Watch=OutputWatcher""",
    "suites.mapreduce.inputs": """
        PIECES=_TRICKY_STRINGS any_pairs=tricky_pairs joined=expected_pairs_output
        records_of=expected_records_output""",
    "suites.mapreduce.job": "LOOK=_POLL_INTERVAL",
    "suites.mapreduce.output": """
        JOINT=_SEPARATOR LARGEST=MAX_FILE_BYTES PLAIN=_UNESCAPED SHOWN=_MAX_QUOTED_CHARS
        difference=_quote_difference is_name=_is_valid_name more=_count_others parse=_parse_line
        show=_quote""",
    "suites.mapreduce.test_end": """
        OFTEN=JOIN_INTERVAL must_be_complete_when_one_ends=check_complete_at_first_exit""",
    "suites.mapreduce.test_inputs": """
        LONG=LONG_VALUE MANY=MANY_INPUTS MEMORY=MEMORY_LIMIT OFTEN=KEY_REPEATS""",
    "suites.mapreduce.test_network": "LONG=JOB_LIMIT NowAndThen=SpacedLosses SILENCE=OUTAGE",
    "suites.mapreduce.test_slow": "SOON=REASSIGN_LIMIT VERY_LONG=SLOW_MAP",
    "suites.mapreduce.test_stress": "WILD=MAX_EXTRA_DELAY",
    "suites.mapreduce.witness": """
        Run=Call check_none_twice=check_no_repeats first_twice=_first_repeat lines=_parse_lines
        most_at_once=max_concurrency runs=read_calls runs_on=_pair_lines""",
    "suites.mapreduce.workers": "NEARLY=BEFORE_TIMEOUT",
    "suites.messages": "Fits=MessagePredicate KINDS=_MESSAGE_NOUNS lost=describe_losses",
    "suites.quorum.harness": "PATIENCE=CANCEL_AFTER",
    "suites.raft.figure3": "Asked=_SentRequest ROOT=_LOG_START",
    "suites.raft.group": """
        AGREEMENT=autograder.suites.raft.timing:APPLY_LIMIT
        ELECTION=autograder.suites.raft.timing:ELECTION_LIMIT LOOK=_POLL_INTERVAL
        LUCK=autograder.suites.raft.timing:LOSSY_ELECTION_LIMIT Look=ServerStatus
        REQUESTS=REQUEST_TYPES""",
    "suites.raft.load_scenarios": """
        must_keep_contact=autograder.suites.raft._released:must_keep_contact""",
    "suites.raft.stage": """
        ANSWER=autograder.suites.raft.timing:REPLY_LIMIT
        ANSWERS=autograder.suites.raft.scripted_peers:_REPLY_TYPES
        Answer=autograder.suites.raft.scripted_peers:Responder
        Asked=autograder.suites.raft.scripted_peers:ReceivedRequest
        BodyT=autograder.suites.raft.scripted_peers:BodyT
        HEARTBEAT=autograder.suites.raft.timing:HEARTBEAT_INTERVAL
        LONGEST_PAUSE=autograder.suites.raft.timing:MAX_HEARTBEAT_GAP
        LOOK=autograder.suites.raft.timing:ARRIVAL_WINDOW
        MARGIN=autograder.suites.raft.timing:MARGIN Stage=Harness
        TIMEOUT=autograder.suites.raft.timing:MAX_ELECTION_TIMEOUT
        agree=autograder.suites.raft.scripted_peers:agree
        any_one=autograder.suites.raft.scripted_peers:_any_request
        as_dict=autograder.suites.raft.scripted_peers:as_dict
        attempt=autograder.suites.raft.scripted_peers:attempt
        silence=autograder.suites.raft.scripted_peers:silence""",
    "suites.raft.test_agreement": "BATCH=_MAX_REQUESTS LARGE=_LARGE_COMMAND",
    "suites.raft.test_crashes": "_B Strike=Crash _X _Y _restart_after",
    "suites.raft.test_elections": """
        MANY_MESSAGES=MAX_IDLE_RATE MANY_TRIES=_MIN_ELECTIONS SPREAD=_MIN_TIMEOUT_SPREAD""",
    "suites.raft.test_lag": "EVERY=_SNAPSHOT_INTERVAL SMALL=_MAX_LOG_SIZE",
    "suites.raft.test_leaders": "FIRST_LEADER=_MAX_ELECTION_REQUESTS IDLE=_MAX_GROUP_IDLE_RATE",
    "suites.raft.test_logs": """
        _AT_ONCE _B _C _D FEW_TRIES=_MAX_PROBES MANY_MESSAGES=MAX_IDLE_RATE holds=_carries""",
    "suites.raft.test_snapshots": "_EVERY SMALL=_MAX_LOG_SIZE _install restored=restored_indexes",
    "suites.raft.wire": "_TYPES",
    "suites.replicated.group": """
        ANSWERS=autograder.suites.support.group:_REPLY_TYPES
        LOOK=autograder.suites.support.group:_POLL_INTERVAL OWN=_OWN_RAFT PlayedGroup=SimulatedGroup
        Shop=Workload open_shop=start_workload read=_random_get
        AGREEMENT=autograder.suites.support.simulated_group:_REPLICATION_DELAY
        ELECTION=autograder.suites.support.simulated_group:_ELECTION_DELAY
        PAUSE=autograder.suites.support.group:_THINK_TIME""",
    "suites.replicated.harness": """
        Step=autograder.suites.support.fake_raft:Step
        Snapshot=autograder.suites.support.fake_raft:Snapshot
        apply_after=autograder.suites.support.fake_raft:apply_after""",
    "suites.replicated.played": "Fate=Attempt PlayedGroup=FakeGroup",
    "suites.replicated.requests": "call_text=autograder.checkers.history:format_call",
    "suites.replicated.stage": """
        ORDERED=FAKE_RAFT SOON=REPLY_LIMIT Stage=ManualGroup
        ORDER=autograder.suites.support.fake_raft:_ORDER""",
    "suites.replicated.test_clerk": """
        AGAIN=_RECOVERY_LIMIT BUSIEST=_MAX_RATE FOUND=_FIND_LIMIT LONGEST=_MAX_OUTAGE _ROUNDS
        SILENT=FAILOVER_LIMIT""",
    "suites.replicated.test_groups": """
        SPEED=_MIN_THROUGHPUT kill_all=cut_power kill_leaders=crash_leaders
        lose_one_after_the_other=_check_under_crashes over_the_stand_in=_run_on_fake_raft""",
    "suites.replicated.test_once": "_CALLER",
    "suites.replicated.test_snapshots": "ODD=_UNUSUAL_STRINGS RETRY=RETRY_LIMIT",
    "suites.shards.harness": "LOG=autograder.suites.support.fake_log:FAKE_LOG",
    "suites.shards.moving_shard": "MovingShard=autograder.suites.shards._released:MovingShard",
    "suites.shards.played": "Board=ConfigStore Groups=FakeGroups",
    "suites.shards.played_moves": "Carried=MoveCheckingGroups _decode",
    "suites.shards.stage": """
        PATIENCE=REPLY_TIMEOUT client=_attach_client
        LOG=autograder.suites.support.fake_log:FAKE_LOG""",
    "suites.shards.test_clerk": """
        BUSIEST=autograder.suites.shards.clerk_harness:_MAX_RATE
        CLIENT=autograder.suites.shards.clerk_harness:_CLIENT
        LONG=LONG_WAIT LOST=FAILOVER_LIMIT SOON=FIND_LIMIT""",
    "suites.shards.test_deaths": """
        _MESSAGES WORK=_WRITE_TIME change_and_die=_change_and_crash die_sending=_crash_at_message""",
    "suites.shards.test_mover": """
        ADMINISTRATOR=autograder.suites.shards.controller_harness:_ADMINISTRATOR
        LONG=_LONG_OUTAGE MANY=_MANY_GROUPS SHORT=_SHORT_OUTAGE SOON=CHANGE_LIMIT""",
    "suites.shards.test_movers": "paused=autograder.suites.shards._released:paused",
    "suites.shards.test_moves": """
        ALL=_ALL_GROUPS COME_AND_GO=_JOINS_AND_LEAVES LATE=_DUPLICATE_DELAY OFTEN=_OPERATIONS
        _OWN SLOW=_STEP_DELAY SLOWED=_DELAYED_STEPS_LABEL SLOWER=_FREEZE_DELAY
        SLOWEST=_OPERATION_LIMIT _STEPS UNHEARD=_DROPPED_REPLIES_LABEL come_and_go=_apply_changes
        open_town=join_initial_groups
        over_the_stand_in=_run_on_fake_log repeated=_duplicate_steps slowed=_delay_steps
        trade_while_servers_die=_check_under_crashes unheard=_drop_replies_before_freeze""",
    "suites.shards.test_server": """
        LARGE=_LARGE_VALUE LONG=_LONG_STRING SHORT=_MAX_SNAPSHOT TEXTS=_UNUSUAL_STRINGS""",
    "suites.shards.test_spread": """
        CHANGES=autograder.suites.shards.assignments:_CHANGES
        Change=autograder.suites.shards.assignments:Change
        MOST=autograder.suites.shards.assignments:_MAX_GROUPS
        SPREADER=autograder.suites.shards.assignments:SPREADER change_often=random_changes""",
    "suites.shards.town": """
        _ADMINISTRATOR _CLIENT _KEYS SOON=CHANGE_LIMIT Town=Deployment _USERS build=deploy
        visit=_update_random_key""",
    "suites.storage.conformance": """
        MANY=MANY_KEYS answer=describe_outcome difference_of=describe_difference
        like_a_dictionary=random_operations opened_again=reopening promise_of=guarantee_of
        refused=expect_error used_by_one=exclusive_access""",
    "suites.storage.crash_checks": "what_was_read_stays=reads_are_durable",
    "suites.storage.crashes": """
        Moment=CrashPoint Survivor=RecoveryChecker _half_of losses=power_failures
        moments_of=record_crash_points observed=record_steps show=_describe_operation
        some_puts=random_puts""",
    "suites.storage.in_node": "InNode=NodeStorage storage_in=start_storage",
    "suites.storage.in_process": "InProcess=LocalStorage OnFolder=OnDirectory _as_entry",
    "suites.storage.json_file": """
        DEEP=_NESTING_DEPTH GOOD=_VALID_ENTRY WRONG=_INVALID_FILES damaged=corrupted_files
        _first_difference""",
    "suites.storage.killing": "Killer=CrashLoop MOST_FILES=_MAX_FILES",
    "suites.storage.real_kills": """
        _CLIENTS Crowd=Clients EARLY=_STARTUP_KILL_SHARE EXPECTED=_EXPECTED_ERRORS _INIT _KEYS
        LONGEST_LIFE=_MAX_UPTIME LOOK=_CHECK_INTERVAL PATIENCE=_TIMEOUT Served=ServerConfig
        _drain kill_again_and_again=kill_repeatedly life_of=incarnation _microseconds
        next_of=_next_reply number_of=_request_id_of _read_all serve_crowd=_run_clients
        _wait_for_start""",
    "suites.storage.service": """
        _KEYS _LONGEST_OUTAGE SOON=_KILL_WINDOW server_in=start_server service_in=start_service""",
    "suites.storage.test_disk": """
        possible=allowed_states put_in_vain=put_on_failing_disk what_is_read=read_entry""",
    "suites.twopc.harness": """
        change_leader=autograder.suites.twopc._released:change_leader
        restart=autograder.suites.twopc._released:restart
        restart_from_snapshot=autograder.suites.twopc._released:restart_from_snapshot
        take_snapshot=autograder.suites.twopc._released:take_snapshot
        attach_client=autograder.suites.support.endpoints:attach_client""",
    "suites.twopc.scenarios": """
        CrashPoint=autograder.suites.twopc.crash_points:CrashPoint
        crash_everywhere=autograder.suites.twopc._released:crash_everywhere""",
    "typed": """
        EXACT=_MAX_EXACT_INTEGER plain_ends=_normalize_newlines text_of=decode_text
        toml_of=parse_toml whole_numbers=floats_to_ints""",
}

MEMBERS: dict[str, str] = {
    "checkers.eventual_set:Read": "found=keys",
    "checkers.fast_paths.chains:_Bounds": "begun=last_invoked over=first_returned",
    "checkers.fast_paths.chains:_StateInfo": "maker=writer",
    "checkers.fast_paths.lock:_Hold": "answered=released",
    "checkers.fast_paths.numbered_states:StateConstraints": """
        agree=value_matches cannot_be=mark_impossible cannot_both_be=mark_incompatible
        first_chance=earliest_slot ladder=times late=real_time_conflict made=record_update
        maker=writer perhaps=candidates seen=record_read show=record_value shown=observed
        telling=extra_suspects trouble=contradiction twice=incompatible unmade=missing_update
        whole=needs_all_states wrong=impossible""",
    "checkers.fast_paths.zones:Zone": "who=payload",
    "checkers.lookahead:Lookahead": "is_idle=is_unobservable is_lost=is_dead_end",
    "checkers.minimize:Evidence": "is_more=caveat",
    "checkers.minimize:Minimizer": "came=failure ended=exhausted places=minimize",
    "checkers.model:TaggedHook": "kind=specification knows=function",
    "checkers.search_space:SearchSpace": "essence=memo_key following=successors",
    "checkers.transactions.transaction:Transaction": "fate=status",
    "cluster.cluster:Cluster": """
        apart=clock_skew call_it=set_label calls=invocations carries=routes_messages
        chance=replay end_life=terminate jump_calendar=jump_wall_clock lasting=must_stay_up
        steps=scheduler""",
    "cluster.crash_points:FileAccess": "told=description",
    "cluster.hosts.message_ids:MessageIdMapper": "back=incoming out=outgoing",
    "cluster.hosts.pipes:LineReader": "half_line=partial_line take_rest=drain",
    "cluster.hosts.forked:ForkedProcess": "set_patience=set_timeout where=dump_stack",
    "cluster.hosts.quotas:RunQuota": "look=check_storage",
    "cluster.hosts.zygote:Zygotes": "give=grant_access",
    "maelstrom.driver:Run": """
        begun=fault_counts demands=validator must_answer=check_all_succeeded must_hold=check
        spells=fault_periods""",
    "maelstrom.nemesis:Fault": "strike=choose",
    "maelstrom.nemesis:Targets": "begun=fault_counts spells=fault_periods",
    "maelstrom.rpc:Rpc": "refused=invalid_reply",
    "maelstrom.standalone:Trial": "found=outcome order=config",
    "maelstrom.validation:MessageValidator": "most=limit problem=validate",
    "cluster.member:Member": """
        begin_life=begin_incarnation body=handle fate=exit_status held=deferred late=step_delayed""",
    "cluster.network:Network": "demand=validate passes_on=may_forward",
    "cluster.replay:FaultReplay": "happened=recorded_plan",
    "cluster.runner.runs:Outcome": "in_brief=without_trace",
    "cluster.runner.runs:Settings": "rungs=sandbox_levels",
    "cluster.scheduler:Scheduler": "absorb=handle_report",
    "cluster.shrinking.search:Search": "go=run",
    "course.runner.dask_workers:_Task": "hand_in=submission terms=config",
    "course.lms.receipt_writer:Recorder": "versions=uploads",
    "course.lms.upload_history:History": "doubt=time_problem versions=uploads",
    "course.runner.dask_workers:Workers": "settled=resolved",
    "course.runner.grade_one:GradingResult": "own_loops=infinite_loop_count",
    "course.runner.grade_one:GradingStatus": "FAULT=INTERNAL_ERROR OVERTIME=TIMED_OUT",
    "course.runner.grader_process:ExitInfo": "said=stderr",
    "course.settings.course_toml:CourseSettings": "terms=grading_config",
    "course.settings.course_toml:LoadedSettings": "said=message",
    "course.settings.grading_config:GradingConfig": "settled=resolved smaller=minimize",
    "course.nbgrader.autograde:SuiteAutograde": """
        chosen_lab=find_lab grade_homework=start_homework
        grading_on=create_context log_troubles=log_review_list
        make_known=register_assignment prepare_all=stage_submissions
        refuse_kernels=reject_kernels settled_terms=resolve_config weigh=sync_points""",
    "course.nbgrader.jobs:GradingContext": "terms=config",
    "course.nbgrader.jobs:Job": """
        again=force before=previous_stamp hand_in=submission is_same_hand_in=is_same_submission
        mark=stamp unread=unreadable_message""",
    "course.nbgrader.preprocessors:RunSuite": "troubles=needs_review",
    "course.runner.result_store:ResultStore": "drawing=replacing_diagrams held=locked",
    "course.submission_files.candidates:Candidates": "findings=warnings loose=unlabeled",
    "course.submission_files.contents:Contents": "findings=warnings",
    "course.submission_files.directory:Directory": "findings=warnings",
    "course.submission_files.selection:Submission": "findings=warnings",
    "grading.grade:GradingRequest": "shown=display_name smaller=minimize",
    "grading.grade:VerdictCollector": "rungs=sandbox_levels trouble=errors",
    "grading.suite_session:SuiteSession": "shown=display_name",
    "report.diagram_input:Scene": "smaller=minimized",
    "report.events.messages:MessageIndex": """
        homes=by_sender is_again=is_retry journeys=transmissions room=body_limit told=describe""",
    "report.events.model:DiagramEvent": "said=label",
    "report.events.relevance:Scorer": """
        bearing=_relation_score between=gap common=floods commonest=_flooding_messages _distance
        evidence_lasts=_during_evidence faults=_server_faults found=values_read gap=_evidence_gap
        grounds=_replies_acted_on is_cause=_is_intervening_write _is_evidence
        is_heard=_informs_blamed_node is_maker=_wrote_value_read
        is_undone=_follows_simulated_crash kinds=category_counts last=last_duplicate
        lasting=intervals led=triggers mishaps=server_faults moments=events named=requested_keys
        of_evidence=_score_evidence often=describe_frequency people=participants
        places=evidence_indexes sent=message_counts struck=simulated_crashes
        tasks=_messages_before_crashes telling=_word_scores weight=score words=word_scores""",
    "report.events.timeline:Timeline": "moments=events open=select",
    "services.kv.loss:_DiscardingContext": "listen=discard",
    "services.kv.solution:Solution": "plain_clerk=basic_clerk_class",
    "services.kv.stress.client:StressClient": "live=run tally=stats",
    "services.kv.stress.server_process:ServerProcess": "said=stderr",
    "services.store.demo:Demo": "ends=stop_requested found=statuses said_by=statuses_of",
    "services.store.demo:Servers": "said=logs",
    "services.store.shards:ShardedSolution": "mover=controller",
    "services.store.ticket_shop:Shop": "judge=check_history visit=run_customer",
    "suites.exactly_once.fakes:TableEntry": "answer=reply",
    "suites.exactly_once.harness:Store": """
        answer_to_append=send_append asked=endpoint cut_answers=cut_replies
        late_copies=duplicate_requests lose_answers=lose_replies until_there=wait_for_value""",
    "suites.kv.attempts:Attempt": """
        ANSWERED=REPLIED BUSY=UNAVAILABLE UNANSWERED=REPLY_LOST UNHEARD=REQUEST_LOST""",
    "suites.kv.attempts:ScriptedAttempts": "met=so_far",
    "suites.support.versioned_clerk:Clerk": "end_of=outcome_of patience=timeout wrong=violation",
    "suites.support.versioned_clerk:Result": "DONE=APPLIED REFUSED=REJECTED",
    "suites.kv.harness:Store": """
        asked=endpoint must_have_asked=check_retry_interval stay_silent=check_rate_during_outage""",
    "suites.lease.harness:Grant": "asked=called given=returned",
    "suites.lock.critical_sections:Contenders": "who_waits=describe_waiters",
    "suites.lock.critical_sections:CriticalSections": "patience=timeout",
    "suites.support.fake_store:FakeStore": """
        asked=requests must_be_asked=check_polling_interval must_have_rest=check_request_rate""",
    "suites.support.fake_store:HandledRequest": "changed=applied doubtful=allows_maybe",
    "suites.mapreduce.faults:OutputWatcher": """
        look=inspect look_at_maps=include_intermediates patrol=poll""",
    "suites.mapreduce.job:Job": """
        coordinator_ends=wait_for_coordinator_exit everybody_ends=wait_for_all_exits
        haunt=kill_at_random look_until=poll_until lose_last_words=lose_final_messages
        over_at=done_at workers_give_up=wait_for_worker_exits""",
    "suites.mapreduce.workers:Workers": """
        fill_up=replenish hold_up_thanks=delay_acknowledgment
        kill_before_hearing=kill_before_reply take_over=add_replacement""",
    "suites.raft.diagram.history:GroupHistory": "asked=request_of outdated=stale spells=periods",
    "suites.raft.diagram.inference:LogTracker": """
        accept=on_append_accepted agree=_copy_prefix give=on_submit lead=on_append_sent
        refuse=on_append_rejected snapshot=on_snapshot_sent told=on_notification""",
    "suites.raft.diagram.inference:TraceReader": "see=read",
    "suites.raft.diagram.relevance:Selector": """
        alike=duplicates all=show_all_up_to changes_log=_changes_focus count=_add_count
        is_fatal=_is_disruption is_refused_often=_is_repeated_rejection moments=events
        open=select repeats=_is_redundant shown=representative single=_single_gaps weight=_score""",
    "suites.raft.diagram.timeline:RaftTimeline": "fault=focus",
    "suites.raft.group:Group": """
        among=choose away=unreachable flood=submit_many flood_leaders=submit_to_leaders
        present=reachable promises=invariants""",
    "suites.raft.harness:Harness": """
        answer=responder asked=received led=with_heartbeats look=status
        must_stand_after=must_start_election_after silences=longest_gaps told=reports""",
    "suites.replicated.fakes:Attempt": """
        DIED=REPLY_LOST FOLLOWS=NOT_LEADER KEPT=DEPOSED_APPLIED LEADS=SUCCESS
        LOST=DEPOSED_DROPPED SILENT=REQUEST_LOST""",
    "suites.replicated.fakes:FakeGroup": "fates=outcomes tries=attempts",
    "suites.support.group:Group": "led=wait_for_leader",
    "suites.support.simulated_group:SimulatedGroup": "present=reachable",
    "suites.support.group:Workload": "must_have_met_faults=must_overlap_faults trade=run_during",
    "suites.support.fake_raft:Server": "had_no_room=disk_was_full taken=appended",
    "suites.shards.deployment:Deployment": """
        board=config_store has=has_group mover=start_controller shop=start_workload
        staying=unmoved_shard""",
    "suites.shards.fakes:FakeGroups": "has=owners",
    "suites.storage.crash_loop:CrashLoop": "strike=crash_and_recover",
    "suites.storage.crash_simulation:CrashStore": "struck=record_crash",
    "suites.storage.in_node:NodeStorage": "struck=record_crash",
    "suites.storage.in_process:OnSimulatedDisk": "struck=record_crash",
    "suites.storage.service:Service": "suffer=work_with_crashes",
    "suites.storage.sigkill:Clients": "ask=send_next take=record_reply",
}

PARAMETERS: dict[str, str] = {
    "checkers.check:wrong": "found=evidence",
    "checkers.deciders.versions:take_other": "ladder=times",
    "checkers.deciders.versions:take_put": "found=constraints",
    "checkers.deciders.versions:take_refusal": "ladder=times",
    "checkers.deciders.versions:take_value": "found=constraints",
    "checkers.evidence:of_search": "came=failure",
    "checkers.final_counter:at": "operation=microseconds",
    "checkers.final_counter:figures": "done=acknowledged unsure=unknown last=final_reads",
    "checkers.final_counter:inexact": "done=acknowledged unsure=unknown last=final_reads",
    "checkers.final_counter:perhaps": "unsure=unknown",
    "checkers.final_counter:suspects": "done=acknowledged",
    "checkers.models.cas_store:leads": "found=result",
    "checkers.models.collections:continues": "found=result",
    "checkers.models.collections:includes": "found=result",
    "checkers.models.key_value:leads": "found=result",
    "checkers.offsets.commits:ignored": "asking=listing",
    "checkers.transactions.converged:last_reads": "made=index",
    "checkers.transactions.converged:lost": "made=index",
    "checkers.transactions.converged:unanswered": "made=index",
    "checkers.transactions.converged:where": "each=txn",
    "checkers.transactions.judge:anomalies": "made=index",
    "checkers.transactions.judge:counts": "made=index",
    "checkers.transactions.judge:is_forbidden": "found=anomaly",
    "checkers.transactions.lists:begins": "short_one=prefix long_one=values",
    "checkers.transactions.lists:depend": "made=index",
    "checkers.transactions.lists:overwrites": "made=index",
    "checkers.transactions.lists:unread": "made=index",
    "checkers.transactions.observed:anomaly": "said=message",
    "checkers.transactions.observed:of_read": "made=index",
    "checkers.transactions.observed:own_writes": "made=index",
    "checkers.transactions.observed:suspicious": "made=index",
    "checkers.transactions.order:ended": "each=txn",
    "checkers.transactions.order:has_ended": "each=txn",
    "checkers.transactions.order:in_order": "made=index",
    "checkers.transactions.registers:read_dependencies": "made=index",
    "checkers.transactions.registers:walk": "each=txn",
    "checkers.transactions.transaction:note_writes": "made=index each=txn",
    "checkers.transactions.transaction:observed": "made=index",
    "checkers.transactions.updates:changed": "each=txn",
    "checkers.transactions.updates:lost_updates": "made=index",
    "checkers.transactions.words:anomaly": "made=index",
    "checkers.transactions.words:evidence": "made=index",
    "checkers.unique:at": "operation=microseconds",
    "cli.options:solution_dir_option": "whose=programs",
    "commands.conformance:keeps": "item=guarantee folder=directory",
    "commands.conformance:problem_of": "item=guarantee folder=directory",
    "commands.gossip_test:put_through": "order=config",
    "commands.grade:grade_onto_page": "order=request watch=on_verdict",
    "commands.grade:grade_with_progress": "order=request watch=on_verdict",
    "commands.grade_class:ended_by_interrupt": "leave=save_tables",
    "commands.grade_class:others": "sums=summary",
    "commands.grade_class:place_of": "terms=config",
    "commands.grade_class:show": "sums=summary terms=config",
    "commands.grade_class:warnings": "terms=config",
    "commands.handout:fill": "folder=directory how=write",
    "commands.kv_client:ask": "place=address doubt=indefinite_error question=operation",
    "commands.kv_client:ask_clerk": "lab=solution question=operation",
    "commands.kv_serve:ending": "problem=error",
    "commands.kv_serve:serve_until_told": "make=make_server",
    "commands.kv_stress:print_example": "wanted=requested",
    "commands.kv_stress:run_all": "lab=solution",
    "commands.mapreduce:finish": "shown=bars",
    "commands.mapreduce:inputs_below": "folder=directory",
    "commands.store_client:ask": "doubt=indefinite_error question=operation",
    "commands.store_groups:asked": "question=operation",
    "commands.store_groups:move": "code=solution work=change",
    "commands.store_groups:must_be_ready": "code=solution",
    "commands.store_serve:open_gateway": "code=solution place=address",
    "commands.store_serve:run_until_told": "lives=services",
    "course.batch:grade_student": "terms=config again=retry_undecided",
    "course.batch:noted": "trouble=note",
    "course.elsewhere:run": "errand=task",
    "course.elsewhere:settle": "terms=config",
    "course.export:write": "folder=directory",
    "course.leash:hold": "descriptor=pipe folder=work_dir",
    "course.lms.columns:find_column": "wanted=requested",
    "course.lms.gradebook:plan": "wanted=requested",
    "course.nbgrader.autograde:SuiteAutograde.create_context": "terms=config",
    "course.nbgrader.jobs:compute_stamp": "hand_in=submission",
    "course.nbgrader.jobs:create_job": "again=force",
    "course.nbgrader.jobs:grade_or_reuse": "hand_in=submission terms=config again=force",
    "course.one:read": "folder=work_dir ended=exit_info hand_in=submission terms=config",
    "course.one:rename_root": "pictures=diagram_dir",
    "course.one:result": "trouble=error_message hand_in=submission terms=config",
    "course.runner.batch:grade_all": "terms=config again=retry_undecided",
    "course.runner.dask_workers:Workers.grade": "hand_in=submission terms=config",
    "course.runner.dask_workers:Workers.resolved": "terms=config",
    "course.runner.dask_workers:_Task.__new__": "hand_in=submission terms=config",
    "course.runner.dask_workers:connect_to_workers": "terms=config",
    "course.runner.grade_one:grade_files": "hand_in=submission terms=config",
    "course.runner.grade_one:grade_submission": "terms=config",
    "course.runner.grade_one:internal_error_result": "hand_in=submission terms=config",
    "course.runner.result_store:cache_key": "hand_in=submission terms=config",
    "course.settings.course_toml:LoadedSettings.__new__": "said=message",
    "course.settings:check_name": "place=key what=kind",
    "course.settings:check_test": "place=key",
    "course.settings:converted": "place=key",
    "course.settings:in_words": "said=message",
    "course.settings:lab_settings": "said=table",
    "course.submission_files.contents:Contents.__init__": "wanted=expected",
    "course.submission_files.directory:Directory.__init__": "wanted=expected",
    "course.submission_files.selection:write": "hand_in=submission",
    "course.submissions:passed_over": "found=entries",
    "course.tables:write_page": "pictures=diagrams",
    "course.unread:entries": "folder=directory",
    "course.unread:names_in": "folder=top but=excluded",
    "gossip.faults:cut_services": "stage=targets",
    "gossip.faults:down": "stage=targets",
    "gossip.faults:duplicate": "stage=targets",
    "gossip.faults:kill": "stage=targets",
    "gossip.faults:lose": "stage=targets",
    "gossip.faults:lose_power": "stage=targets",
    "gossip.faults:occupied": "stage=targets",
    "gossip.faults:pause": "stage=targets",
    "gossip.faults:paused": "stage=targets",
    "gossip.faults:ruled": "stage=targets",
    "gossip.faults:slow": "stage=targets",
    "gossip.faults:slowed": "stage=targets",
    "gossip.faults:some": "stage=targets",
    "gossip.faults:toggle": "stage=targets",
    "gossip.faults:trouble": "stage=targets",
    "gossip.results:counts": "found=counts",
    "gossip.results:worst": "opinions=verdicts",
    "gossip.services:compared": "found=current",
    "gossip.trial:settings_of": "order=config",
    "grading.provenance:provenance": "rungs=levels",
    "grading.provenance:weakest": "rungs=levels",
    "grading.sweep.tally:count_of": "noun=thing",
    "handin.choice:completed": "inside=contents findings=warnings",
    "handin.choice:decide": "found=candidates",
    "handin.choice:find": "folder=contents",
    "handin.choice:others": "sources=by_file taken=chosen what=prefix",
    "handin.choice:shortened": "findings=warnings",
    "handin.choice:whence": "found=candidates",
    "handin.files:note_given": "folder=contents found=candidates",
    "handin.files:read_added": "folder=contents found=candidates",
    "handin.files:read_file": "folder=contents found=candidates",
    "handin.guesses:unnamed": "folder=contents",
    "handin.notebooks:read_notebook": "folder=contents found=candidates",
    "kv.stress.config:refuse_twice": "what=kind",
    "kv.stress.live:table": "tallies=stats_by_client",
    "kv.stress.report:latency": "of=latency",
    "kv.stress.run:drive": "order=spec serving=options crowd=pool watch=on_progress",
    "kv.stress.run:judge": "order=spec driven=load kept=persistence",
    "kv.stress.run:make_clients": "order=spec crowd=pool",
    "kv.stress.run:read_again": "serving=options crowd=pool",
    "plugin:judge_test": "judge=session",
    "plugin:make_verdict": "judge=session",
    "plugin:show_smaller": "smaller=minimized",
    "report.cycle:arrow": "one=source other=target",
    "report.cycle:edge_of": "away=gap",
    "report.drawing:cause": "number=row moment=event",
    "report.drawing:folds": "found=events chosen=selected",
    "report.drawing:kept": "number=count chosen=selected",
    "report.drawing:people": "found=events chosen=selected",
    "report.drawing:place": "places=lanes",
    "report.drawing:rows": "found=events places=lanes",
    "report.events.timeline:Timeline.board": "told=events",
    "report.events.timeline:Timeline.spans": "told=events",
    "report.failure:kept": "folder=directory",
    "report.figure:sample": "drawn=shape",
    "report.happenings:happening": "who=lane again=is_restart",
    "report.joined:joined": "found=events",
    "report.joined:says_more": "message=reply answer=result",
    "report.lasting:asked": "found=events",
    "report.lasting:holdings": "found=events",
    "report.lasting:span": "moment=event",
    "report.lasting:spell": "begun=start",
    "report.lasting:spells": "found=events",
    "report.layout:wrapped": "words=label characters=width",
    "report.letters:letter": "mail=messages",
    "report.makers:steps": "answered=transaction",
    "report.page:failure": "alike=group",
    "report.page:problem": "said=message",
    "report.raft.drawing:broken": "fault=focus",
    "report.raft.drawing:cells_of": "held=copy colour=color told_of=reports_applied",
    "report.raft.drawing:changing": "told=events chosen=selected",
    "report.raft.fault:breaking": "moments=events fault=focus",
    "report.raft.fault:last_word": "moments=events fault=focus",
    "report.raft.fault:told_of": "moment=event fault=focus",
    "report.raft.retelling:applied_in": "moment=event",
    "report.raft.retelling:applies": "told=entries",
    "report.raft.retelling:is_over": "moment=event",
    "report.raft.retelling:joined": "moments=events",
    "report.raft.retelling:retell": "moment=event",
    "report.raft.weights:alike": "moment=event",
    "report.raft.weights:stopped": "moment=event",
    "report.render.html:render_failure": "smaller=minimized",
    "report.render.svg:render_shape": "told=row",
    "report.story:brief": "finding=message",
    "report.summary:confinement": "rung=level",
    "report.svg:arrow": "told=row stops=fraction",
    "report.svg:band": "places=layout",
    "report.svg:board": "shown=board places=layout",
    "report.svg:content": "places=layout",
    "report.svg:heading": "words=scene",
    "report.svg:lanes": "places=layout",
    "report.svg:row": "places=layout",
    "report.svg:text": "said=content",
    "report.telling:field": "maker=find_origin",
    "report.telling:fields": "maker=find_origin",
    "report.telling:told": "asked=request_type about=key maker=find_origin",
    "report.terminal:show_failure": "alike=group",
    "report.weighing:alike": "moment=event",
    "report.weighing:befalls": "moment=event",
    "report.weighing:changes": "moment=event",
    "report.weighing:kind": "moment=event",
    "report.weighing:struck": "moment=event",
    "report.words:ending": "seen=value",
    "report.words:micro": "found=micro_op answered=has_result",
    "report.words:shown": "thing=value by=formatter",
    "services.store.shards:GroupClient.__init__": "patience=timeout",
    "suites.gossip.broadcasts:must_answer": "most=limit",
    "suites.lock.test_pace:who_asks_most": "rooms=sections",
    "suites.mapreduce.output:more": "what=adjective",
    "suites.mapreduce.witness:first_twice": "found=calls",
    "suites.mapreduce.witness:runs_on": "said=lines",
    "suites.quorum.harness:Store.add_tasks": "patience=cancel_after",
    "suites.raft.group:Group.agree": "patience=timeout",
    "suites.raft.group:Group.leader": "patience=timeout",
    "suites.raft.harness:Harness.ask": "patience=timeout",
    "suites.raft.scripted_peers:ScriptedPeers.ask": "patience=timeout",
    "suites.raft.scripted_peers:ScriptedPeers.next": "patience=timeout",
    "suites.raft.scripted_peers:ScriptedPeers.until": "patience=timeout",
    "suites.raft.test_crashes:restart_after": "stage=harness strike=crash",
    "suites.raft.test_logs:holds": "asked=request",
    "suites.raft.test_snapshots:install": "stage=harness",
    "suites.raft.test_snapshots:restored": "stage=harness",
    "suites.shards.test_deaths:change_and_die": "town=deployment",
    "suites.shards.test_deaths:die_sending": "mover=controller",
    "suites.shards.test_moves:come_and_go": "town=deployment shop=workload",
    "suites.shards.test_moves:trade_while_servers_die": "town=deployment",
    "suites.storage.conformance:difference_of": "found=actual wanted=expected",
    "suites.storage.conformance:refused": "asked=operation",
    "suites.storage.crashes:observed": "noted=on_copy",
    "suites.storage.in_process:as_entry": "found=result",
    "suites.storage.json_file:first_difference": "found=actual wanted=expected",
    "suites.storage.real_kills:kill_again_and_again": "served=config",
    "suites.storage.real_kills:life_of": "served=config",
    "suites.storage.real_kills:read_all": "crowd=clients",
    "suites.storage.real_kills:serve": "served=config",
    "suites.storage.real_kills:serve_crowd": "crowd=clients life=label",
    "suites.storage.test_disk:put_in_vain": "told=context",
    "text_files:floats_to_ints": "said=data",
}

# A `--plan` argument hashes the descriptions of random network rules. This table maps each reworded
# phrase to its released form, so that plans printed by a release still replay.
RULE_DESCRIPTIONS = {
    "on the links of ": "of ",
    "10 % of messages between servers are lost": "a tenth between servers is lost",
    "many messages between servers are lost or duplicated": (
        "between servers, much is lost and doubled"
    ),
    "gets and replies are duplicated": "gets and replies come twice",
    "every message is duplicated 100 to 300 ms later": (
        "every message comes a second time, 100 to 300 ms later"
    ),
    "some messages are lost, but never the next three": (
        "now and then a message is lost, and not the next three"
    ),
    "one message in ten is lost, and all are delayed": "one message in ten is lost, all are late",
    "each Freeze is delayed, and replies to puts are lost meanwhile": (
        "each freeze is some time under way, and no put is answered meanwhile"
    ),
    "each Freeze, Install and Delete is delayed": (
        "each freeze, install and delete is some time under way"
    ),
    "each Freeze, Install and Delete is duplicated": "each freeze, install and delete comes twice",
}

ALIASES = Aliases("autograder", MODULES, NAMES, MEMBERS, PARAMETERS)
