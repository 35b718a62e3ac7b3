/** What the audit runs: a federation, its tables, and what a data scientist does there. */
import type { Pair, Split } from "../harness/neighbours.ts";
import type { Membership } from "../harness/nodes.ts";
import type { Run } from "../harness/run.ts";
import type { Table, Tables } from "./tables.ts";

export interface Case extends Membership {
	readonly name: string;
	readonly tables: Tables;
	/** The node whose dataset is replaced by its neighbours. */
	readonly changed: number;
	/** 2 where a person is added at that node and at the next one. Such a job must not sample. */
	readonly sites: 1 | 2;
	/** Each neighbor must move the input of a mechanism. Otherwise the job may have ignored what was added. */
	readonly mustMove: boolean;
	/**
	 * The privacy loss of the last job is measured from its inputs and its noise, and compared with its charges. That job
	 * must add only Gaussian noise, and must not sample.
	 */
	readonly checksCharge: boolean;
	/**
	 * The job may be refused, fail, stall or ignore what was added. If it does so on both datasets, the neighbor is
	 * reported as skipped instead of as a finding.
	 */
	readonly mayFail: boolean;
	/** The job joins the nodes' records by key, and discloses their intersection. */
	readonly isJoined: boolean;
	/** 2 where the unit of privacy is an organization: changing one record replaces that unit. */
	readonly steps: 1 | 2;
	/** See `Tape`. False where a sum may lack node 0 or 1, or where the length of each share is validated. */
	readonly movesShares: boolean;
	/** Runs in the full audit only. */
	readonly isSlow: boolean;
	/** Names of the neighbours that apply; all by default. */
	readonly only?: RegExp;
	/** Makes the neighbors from the changed node's table, in place of the usual ones. */
	readonly pairs?: (table: Table, split: Split) => Promise<Pair[]>;
	/** False where the case starts from a file that is not registered yet. */
	readonly isRegistered: boolean;
	/** The job file, where the case is one job. @param peers by node */
	readonly file?: (peers: readonly string[]) => JobFile;
	act(run: Run): Promise<void>;
}

/** A job file before it is validated. */
export type JobFile = Readonly<Record<string, unknown>>;

export type CaseOptions = Partial<Omit<Case, "name" | "tables" | "act" | "file">>;

const USUAL = {
	members: 3,
	corrupt: 0,
	changed: 0,
	sites: 1,
	mustMove: false,
	checksCharge: false,
	mayFail: false,
	isJoined: false,
	steps: 1,
	movesShares: true,
	isSlow: false,
	isRegistered: true,
} as const;

export function caseOf(name: string, tables: Tables, act: Case["act"], options: CaseOptions = {}): Case {
	return { ...USUAL, ...options, name, tables, act };
}

/** Deadlines that a loaded machine does not reach: a run that drops a participant would differ for that reason. */
const PATIENT = { aggregation: { phaseTimeoutMs: 60_000 } };

export function jobCase(
	name: string,
	tables: Tables,
	given: JobFile | ((peers: readonly string[]) => JobFile),
	options: CaseOptions = {},
): Case {
	const file = (peers: readonly string[]) =>
		merged(typeof given === "function" ? given(peers) : given, PATIENT);
	const act: Case["act"] = async (run) => void (await run.job(file(run.nodes.map(({ peer }) => peer))));
	return { ...caseOf(name, tables, act, options), file };
}

/** Makes it a finding if the job's answer lacks what its case is meant to exercise. */
export function showing(pattern: RegExp, audited: Case): Case {
	const act: Case["act"] = async (run) => {
		await audited.act(run);
		if (run.lastJob === undefined) return;
		const { answer } = await run.nodes[0]!.admin.call("job.show", { job: run.lastJob });
		if (!pattern.test(JSON.stringify(answer))) run.refusals.push(`The answer lacks ${pattern}.`);
	};
	return { ...audited, act };
}

/** A job file with some keys changed, at any depth; undefined removes a key. */
export function merged(file: JobFile, changes: JobFile): JobFile {
	const isMap = (value: unknown): value is JobFile =>
		typeof value === "object" && value !== null && !Array.isArray(value);
	const changed = Object.entries(changes).map(([key, value]) => {
		const old = file[key];
		return [key, isMap(value) && isMap(old) ? merged(old, value) : value];
	});
	return { ...file, ...Object.fromEntries(changed) };
}
