/** Bugs that the product has had. Each is planted by reverting the core of its fix. See README.md. */
import type { Edit } from "#scripts/mistakes/edits.ts";
import type { Scenario, Step, StepKind } from "../scenarios/scenario.ts";

export interface PlantedBug {
	readonly edits: readonly Edit[];
	/** Whether a scenario has steps that the bug needs. A search skips the others, which only saves time. */
	canShow(scenario: Scenario): boolean;
}

type Pattern = readonly StepKind[] | ((step: Step) => boolean);

const PATIENCE = "protocols/training/patience.ts";
const JOBS: readonly StepKind[] = ["train", "query", "study"];
const OUTAGES: readonly StepKind[] = ["kill", "powerCut", "stop"];

export const BUGS: Readonly<Record<string, PlantedBug>> = {
	"forgotten-votes": {
		edits: [{ file: "protocols/decision/decision.ts", right: "note(state, statement);", wrong: "" }],
		canShow: (scenario) => hasInOrder(scenario, JOBS, ["pause"], OUTAGES),
	},
	"broken-link": {
		edits: [
			{
				file: "node/federation/links/detourPolicy.ts",
				right: /await this\.#deps\.network\.detours\?\.linkThrough\(.*/,
				wrong: "return false;",
			},
		],
		canShow: (scenario) =>
			scenario.members > 2 && hasInOrder(scenario, (step) => step.kind === "cut" && !("forMs" in step), JOBS),
	},
	"two-of-three": {
		edits: [
			{
				file: "node/jobs/admission/sumProtection.ts",
				right: "runsSumsOfTwo(spec, charter) && traitsOf(spec).alignment === undefined",
				wrong: "false",
			},
		],
		canShow: (scenario) =>
			scenario.members === 3 && scenario.charter === "sumsOfTwo" && hasPermanent(scenario, OUTAGES),
	},
	"slow-site": {
		edits: [
			{
				file: PATIENCE,
				right: "this.#spent = nothingSpent(round);",
				wrong: `if (this.#spent.round >= 0 && !this.#spent.isOverdue)
					this.longestMs = Math.max(this.longestMs ?? 0, this.#spent.excusedMs); $&`,
			},
			{
				file: PATIENCE,
				right: "Math.max(usualMs, ALLOWANCE_MS)",
				wrong:
					"Math.max(usualMs, Math.min(ALLOWANCE_MS, Math.max(300_000, SLOWER_BY * (this.longestMs ?? Infinity))))",
			},
			{
				file: PATIENCE,
				right: "if (!isLate) this.#lateUntilMs.set(peer, nowMs + ALLOWANCE_MS);",
				wrong: "{ spent.isOverdue = true; this.#lateUntilMs.set(peer, Infinity); }",
			},
		],
		canShow: (scenario) =>
			(scenario.members === 5 || (scenario.members > 2 && scenario.charter === "sumsOfTwo")) &&
			hasInOrder(scenario, hasRounds, (step) => isVerySlow(step) && (step.afterPackets ?? 0) > 20),
	},
	"full-disk": {
		edits: [{ file: "node/api/diskFull.ts", right: /function isDiskFull\(.*/, wrong: "$& return false;" }],
		canShow: (scenario) => hasInOrder(scenario, ["fullDisk"]),
	},
	"unverified-backup": {
		edits: [
			{ file: "node/backup/backup.ts", right: "await verify?.()", wrong: "undefined" },
			{
				file: "node/backup/backup.ts",
				right: "isVerified = checked !== undefined",
				wrong: "isVerified = true",
			},
		],
		canShow: (scenario) => hasInOrder(scenario, ["flipBit"], ["backUp"]),
	},
	"budget-spent-twice": {
		edits: [{ file: "src/privacy/budget/tree.ts", right: "return this.#unattributed;", wrong: "return [];" }],
		canShow: (scenario) =>
			hasInOrder(
				scenario,
				["backUp"],
				(step) => step.kind === "register" && step.file === "patients.csv",
				(step) => "epsilon" in step && "dataset" in step && step.dataset !== "patients",
				(step) => step.kind === "restore" && step.afterQuiet === true,
			),
	},
	"missed-jobs-uncharged": {
		edits: [
			{
				file: "node/recovery/missedJobs.ts",
				right: "await budgets.missed.charge(requests, due.split);",
				wrong: "",
			},
		],
		canShow: (scenario) => hasInOrder(scenario, ["backUp"], ["train", "query"], ["restore"]),
	},
	"restore-loses-results": {
		edits: [{ file: "node/backup/restore.ts", right: /await keepFormerJobs\(.*/, wrong: "" }],
		canShow: (scenario) =>
			hasInOrder(scenario, JOBS, (step) => step.kind === "backUp" && step.afterQuiet === true, ["restore"]),
	},
	"restart-loses-start": {
		edits: [
			{
				file: "protocols/agreement/agreement.ts",
				right: "this.#starts[generation] = { generation, start, certificate };",
				wrong: "this.#starts[generation] = writeAhead;",
			},
		],
		canShow: (scenario) => hasInOrder(scenario, JOBS, OUTAGES),
	},
	"crash-loses-model": {
		edits: [
			{
				file: "node/jobs/runs/training/trainingRun.ts",
				right: /await onEvent\(\{ kind: "restored".*/,
				wrong: "",
			},
		],
		canShow: (scenario) => hasInOrder(scenario, ["train"], (step) => step.afterWrites !== undefined),
	},
	"accepted-jobs-uncounted": {
		edits: [{ file: "node/budget/commitments.ts", right: /besides\(jobId: .*/, wrong: "$& return [];" }],
		canShow: (scenario) =>
			hasInOrder(scenario, ["limit"], hasRounds, (step) => step.kind === "train" && !step.afterQuiet),
	},
	"full-disk-untold": {
		edits: [
			{
				file: "node/jobs/jobMessages.ts",
				right: "store.space.isStalled && isProposedTo(asker, jobId, parts)",
				wrong: "false",
			},
			{
				file: "node/jobs/jobMessages.ts",
				right: 'lacksDisk(jobId)) return "disk_full";',
				wrong: "lacksDisk(jobId)) return undefined;",
			},
		],
		canShow: (scenario) =>
			hasInOrder(
				scenario,
				JOBS,
				(step) => step.kind === "fullDisk" && step.freeBytes === 0 && !("forMs" in step),
			),
	},
};

function hasPermanent({ steps }: Scenario, kinds: readonly StepKind[]): boolean {
	return steps.some((step) => kinds.includes(step.kind) && !("forMs" in step));
}

function hasRounds(step: Step): boolean {
	return step.kind === "train" && step.rounds > 1;
}

function isVerySlow(step: Step): boolean {
	return step.kind === "slowSite" && step.contributionMs > 300_000 && step.forMs === undefined;
}

/** Whether steps that match the patterns occur in their order. */
function hasInOrder({ steps }: Scenario, ...patterns: Pattern[]): boolean {
	let found = 0;
	for (const step of steps) {
		const pattern = patterns[found] ?? [];
		if (typeof pattern === "function" ? pattern(step) : pattern.includes(step.kind)) found++;
	}
	return found === patterns.length;
}
