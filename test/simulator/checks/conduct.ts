/** Conduct: honest nodes neither contradict themselves nor accuse each other, and log no internal error or warning that the scenario does not explain. */
import type { LogLine } from "../runtime/site.ts";
import type { Check, Run, Violation } from "../scenarios/history.ts";
import type { StepKind } from "../scenarios/scenario.ts";
import type { Traffic } from "./observe/traffic.ts";
import { findWitness, nameJob } from "./observe/witness.ts";

const DEPARTURES: readonly StepKind[] = ["leave", "remove", "restore", "loseDisk", "flipBit"];
const DISK_FAULTS: readonly StepKind[] = ["fullDisk", "ioError", "flipBit"];
const JOB_ENDINGS: readonly StepKind[] = [...DEPARTURES, ...DISK_FAULTS, "limit", "abort", "reject"];

/** The warnings and errors that a node may log, by their code and message, each with the steps that can cause it. */
const EXPLAINED: readonly { line: RegExp; after: readonly StepKind[] }[] = [
	{ line: /^store\.corrupt |damaged/, after: ["flipBit"] },
	{ line: /^store\.journal_failed /, after: ["ioError"] },
	{ line: /^job\.halted /, after: ["kill", "powerCut", ...DISK_FAULTS] },
	{ line: /the disk (is full|has free space again)|our node's disk is too full/, after: ["fullDisk"] },
	{ line: /charter is unconfirmed/, after: ["join", ...DEPARTURES] },
	{ line: /will refuse the job: .*the privacy budget/, after: ["limit", ...DEPARTURES] },
	{ line: /this node (was expelled|left the federation)/, after: DEPARTURES },
	{ line: /the job failed on this node|a joint training cannot continue here/, after: JOB_ENDINGS },
];

export const conduct: Check = {
	name: "conduct",
	attach(run) {
		const { traffic } = findWitness(run);
		return async () => [...findContradictions(traffic), ...judgeLogs(run)];
	},
};

/** Peers stop listening once they have decided, so their logs show only some contradictions. */
function* findContradictions({ jobs }: Traffic): Generator<Violation> {
	for (const { id, statements } of jobs.values())
		for (const [signer, signed] of statements) {
			const kinds = new Set(signed.map(({ kind }) => kind));
			const countValues = (kind: string) =>
				new Set(signed.filter((one) => one.kind === kind).map(({ value }) => value)).size;
			if (countValues("vote") > 1 || countValues("final") > 1 || (kinds.has("skip") && kinds.has("final")))
				yield {
					code: "conduct.contradiction",
					message: `${nameJob(id)} has conflicting statements by ${signer}.`,
				};
		}
}

function* judgeLogs({ scenario, simulation }: Run): Generator<Violation> {
	const kinds = scenario.steps.map(({ kind }) => kind);
	for (const { name, log } of simulation.sites)
		for (const line of log) {
			const code = judgeLine(line, kinds);
			if (code !== undefined)
				yield { code, message: `${name} logged ${JSON.stringify(line).slice(0, 1500)}` };
		}
}

function judgeLine(line: LogLine, kinds: readonly StepKind[]): string | undefined {
	if (line.level === "info" || line.level === "debug") return undefined;
	// Every report of a peer's fault, with a proof or a penalty, names the peer and a code.
	if (line.peer !== undefined && line.code !== undefined) return "conduct.accusation";
	if (line.err !== undefined && Object(line.err).code === undefined) return "conduct.internal_error";

	const text = `${line.code ?? Object(line.err).code} ${line.msg}`;
	const candidates = EXPLAINED.filter(({ after }) => after.some((kind) => kinds.includes(kind)));
	if (candidates.some((explained) => explained.line.test(text))) return undefined;
	return "conduct.unexpected_warning";
}
