/** The outcome of one scenario, which is also a line of the report file. */
import type { Violation } from "./history.ts";

export interface Failure extends Violation {
	/** A check's name, or `simulator` if the scenario threw, hung or ended its process. */
	readonly check: string;
}

export interface Report {
	readonly seed: number;
	readonly members: number;
	readonly failures: readonly Failure[];
	/** A hash of all packets and their times. */
	readonly digest: string;
	/** With the checks, and without loading and founding. */
	readonly cpuMs: number;
	readonly simulatedMs: number;
	/** By `group/name`. */
	readonly counts: Readonly<Record<string, number>>;
	readonly story: readonly string[];
	/** For a failure, how a second run compared: the same packets and failures, the same failures only, or neither. */
	readonly replay?: "exact" | "alike" | "different";
}

export function nameFailure({ check, code }: Failure): string {
	return code.startsWith(`${check}.`) ? code : `${check}.${code}`;
}

export function listFailureNames({ failures }: Report): string[] {
	return [...new Set(failures.map(nameFailure))].sort();
}

export function compareRuns(first: Report, second: Report): NonNullable<Report["replay"]> {
	if (listFailureNames(first).join() !== listFailureNames(second).join()) return "different";
	return first.digest === second.digest ? "exact" : "alike";
}

/** Returns the story and its failures, as text. */
export function describeReport({ story, failures }: Report): string {
	const verdicts = failures.map((failure) => `FAILED ${nameFailure(failure)}: ${failure.message}`);
	return [...story, ...(verdicts.length > 0 ? verdicts : ["All checks passed."])].join("\n");
}
