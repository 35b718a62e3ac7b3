/** Scenarios that pass every check, and altered answers that must make one fail. */
import type { ResultOf } from "#node/rpc/methods/index.ts";
import type { Site } from "../runtime/index.ts";
import type { Run } from "../scenarios/history.ts";
import type { Scenario, Step } from "../scenarios/scenario.ts";

export interface Case {
	readonly scenario: Scenario;
	/** Changes the run, or what the checks observe of it. */
	readonly tamper?: (run: Run) => void;
	/** The codes that must be reported. Without this list, there must be none. */
	readonly codes?: readonly string[];
}

type Method = Parameters<Site["call"]>[0];

/** Edits every answer of one method at a site. */
function alter<Name extends Method>(
	run: Run,
	index: number,
	name: Name,
	edit: (answer: ResultOf<Name>) => void,
) {
	const site = run.simulation.sites[index]!;
	const { call } = site;
	site.call = async (method, params, options) => {
		const answer = await call(method, params, options);
		if ((method as Method) === name) edit(answer as ResultOf<Name>);
		return answer;
	};
}

function build(members: number, ...steps: Step[]): Scenario {
	return { seed: 1, members, charter: "default", steps };
}

const TRAIN = { kind: "train", site: 0, label: 0, dataset: "patients", epsilon: 1, rounds: 3 } as const;
const COUNT = { kind: "query", site: 1, label: 1, dataset: "patients", epsilon: 1 } as const;

const RESTART = build(
	3,
	TRAIN,
	{ kind: "powerCut", site: 2, unsynced: "lost", afterPackets: 60, forMs: 5000 },
	COUNT,
);
const RESTORE = build(
	3,
	{ kind: "backUp", site: 2 },
	{ ...COUNT, afterQuiet: true },
	{ kind: "restore", site: 2, afterQuiet: true },
);
const BACKUP = build(3, TRAIN, { kind: "backUp", site: 2, afterQuiet: true });
const ABSENCE = build(3, TRAIN, { kind: "kill", site: 2, afterPackets: 60 });
const BROKEN_LINK = build(
	3,
	{ kind: "cut", site: 0, other: 1, how: "refuse" },
	{ ...TRAIN, afterMs: 20_000 },
);
const FULL_DISK = build(
	3,
	{ ...TRAIN, rounds: 5 },
	{ kind: "fullDisk", site: 2, freeBytes: 0, keepsFilling: true, afterPackets: 60 },
);

export const CASES: Record<string, Case> = {
	"a power cut passes": { scenario: RESTART },
	"a restore passes": { scenario: RESTORE },
	"an absent member passes": { scenario: ABSENCE },
	"a broken link passes": { scenario: BROKEN_LINK },
	"a full disk passes": { scenario: FULL_DISK },

	"a ledger that lacks a round fails": {
		scenario: RESTART,
		tamper: (run) =>
			alter(run, 0, "budget.show", ({ budgets }) => {
				for (const budget of budgets) budget.charges = budget.charges.filter(({ round }) => round !== 1);
			}),
		codes: ["privacy.unpaid_release"],
	},
	"a restored ledger that lacks a job, and a limit that is passed, fail": {
		scenario: RESTORE,
		tamper: (run) => {
			alter(run, 2, "budget.show", ({ budgets }) => {
				for (const budget of budgets) budget.epsilonSpent = 0;
			});
			run.history.limits.push({ site: 0, file: "patients.csv", account: "patients", epsilon: 0.5, atMs: 0 });
		},
		codes: ["privacy.ledger_too_low", "privacy.limit_exceeded", "agreement.lost_limit"],
	},
	"a different model, a lost job, a bad backup and an exit fail": {
		scenario: BACKUP,
		tamper: (run) => {
			alter(run, 1, "model.list", ({ models }) => {
				for (const model of models) model.hash = "00";
			});
			run.history.jobs.push({ id: "f".repeat(32), step: COUNT, atMs: 0, decisions: [] });
			run.history.backups.push({ site: 1, path: run.simulation.sites[1]!.home, atMs: 0, restores: [] });
			run.simulation.sites[0]!.exits.push({ atMs: 0, exit: 74 });
		},
		codes: [
			"agreement.different_model",
			"agreement.lost_job",
			"agreement.backup_does_not_restore",
			"agreement.exit_74",
		],
	},
	"a job that stalls without a fault fails": {
		scenario: build(3, TRAIN),
		tamper: ({ simulation }) => {
			simulation.sites[2]!.timeTask = ({ task }) => (Object(task).name === "contribute" ? 86_400_000 : 1);
		},
		codes: ["progress.stalled"],
	},
	"a sum without a connected member fails": {
		scenario: build(3, TRAIN),
		tamper: (run) => {
			for (const index of [0, 1, 2])
				alter(run, index, "job.show", ({ history }) => history[1]?.survivors.pop());
		},
		codes: ["progress.left_out"],
	},
	"a status that blames the wrong member, and a doctor that passes, fail": {
		scenario: ABSENCE,
		tamper: (run) => {
			alter(run, 0, "job.status", ({ now }) => now?.cause.members.push(run.simulation.sites[1]!.peer));
			alter(run, 1, "node.doctor", ({ checks }) => {
				for (const check of checks) check.state = "ok";
			});
		},
		codes: ["explanation.false_members_unreachable", "explanation.doctor_passes_peers"],
	},
	"a status that omits a broken link fails": {
		scenario: BROKEN_LINK,
		tamper: (run) => alter(run, 2, "node.status", ({ brokenLinks }) => brokenLinks?.pop()),
		codes: ["explanation.pair_not_named"],
	},
	"a printed command that is refused fails": {
		scenario: FULL_DISK,
		tamper: (run) => {
			alter(run, 2, "job.status", ({ now }) => {
				if (now) now.message = now.message.replace("--older-than", "--before");
			});
		},
		codes: ["explanation.command_fails"],
	},
	"a remedy without effect fails": {
		scenario: ABSENCE,
		tamper: ({ simulation }) => {
			simulation.sites[2]!.start = async () => {};
		},
		codes: ["explanation.remedy_fails"],
	},
};
