/**
 * Records of processing activities (GDPR Article 30(1)), one per dataset, combining its statement with its
 * logged use.
 */

import type { Law } from "../../audit/declarations/laws.ts";
import type { Statement } from "../../audit/declarations/statement.ts";
import type { Safeguard } from "../../audit/safeguards.ts";
import type { EntryRange } from "../assessment.ts";
import { dayOf } from "./deadlines.ts";
import { cited, type History } from "./history.ts";
import type { JobRecord } from "./jobs.ts";
import { type Incomplete, incompleteAfter, missedIn } from "./restores.ts";

export interface ProcessingRecord extends Incomplete {
	readonly dataset: string;
	readonly registeredAt: string | null;
	readonly removedAt: string | null;
	/** The columns named in the log. `columnCount` is the total number. */
	readonly columns: readonly string[];
	readonly columnCount: number;
	/** The public size, never the exact one. */
	readonly recordsAtMost: number | null;
	/** Present if `recordsAtMost` counts persons. */
	readonly sizeUnit?: "person";
	readonly statement: Statement;
	readonly stated: { readonly by: string | null; readonly at: string } | null;
	/** Other purposes, under which jobs of this record ran. */
	readonly earlierPurposes: readonly string[];
	/** The fields that the selected laws require and that are not stated. */
	readonly gaps: readonly (keyof Statement)[];
	readonly isPastRetention: boolean;
	/** The number of jobs that read the dataset, and the number that did so before a purpose was stated. */
	readonly jobs: number;
	readonly jobsWithoutPurpose: number;
	readonly recipients: readonly string[];
	/** The number of jobs that used each safeguard. */
	readonly safeguards: readonly { readonly safeguard: Safeguard; readonly jobs: number }[];
	/** The state of the dataset's account at its latest charge. */
	readonly budget: {
		readonly epsilonSpent: number;
		readonly epsilonLimit: number;
		/** Absent for an account per record, so that reports of older logs keep their bytes. */
		readonly unit?: "person" | "mixed";
	} | null;
	/** Present if its account counts jobs that a restored node knows from members' reports. */
	readonly includesMissedJobs?: true;
	readonly entries: readonly EntryRange[];
}

const WANTED: Readonly<Record<Law, readonly (keyof Statement)[]>> = {
	gdpr: [
		"purpose",
		"legalBasis",
		"subjects",
		"categories",
		"specialCategories",
		"specialCondition",
		"retainUntil",
		"transfers",
	],
	hipaa: ["purpose", "categories", "hipaaPermission", "sponsor"],
	ccpa: ["purpose", "categories", "specialCategories", "retainUntil"],
};

function gapsOf(statement: Statement, laws: readonly Law[]): (keyof Statement)[] {
	return [...new Set(laws.flatMap((law) => WANTED[law]))].filter((key) => {
		if (key === "specialCondition" && !statement.specialCategories?.length) return false;
		if (key === "sponsor" && statement.hipaaPermission !== "research_waiver") return false;
		return statement[key] === undefined;
	});
}

/**
 * Returns the statement in force when a job first read its records. Later statements do not change why it
 * ran.
 */
export function statementAtUse(history: History, { job, dataset }: JobRecord): Statement {
	const usedAt = history.jobs.get(job)?.firstUse?.index ?? 0;
	return history.datasets.get(dataset ?? "")?.statements.findLast(({ index }) => index < usedAt)?.facts ?? {};
}

/** Groups the jobs that read local records by dataset. */
export function readersOf(jobs: readonly JobRecord[]): Map<string | null, JobRecord[]> {
	return Map.groupBy(
		jobs.filter(({ usedRecords }) => usedRecords),
		({ dataset }) => dataset,
	);
}

/** @param asOf the ISO time at which retention is evaluated */
export function processingRecords(
	history: History,
	jobs: readonly JobRecord[],
	laws: readonly Law[],
	asOf: string,
): ProcessingRecord[] {
	const readers = readersOf(jobs);
	const missedByAccount = Map.groupBy(missedIn(history), ({ reported }) =>
		history.accountOf(reported.dataset ?? ""),
	);
	return history.datasetsInScope().map(({ name, added, extended, removed, statements, restored }) => {
		const stated = statements.at(-1);
		const statement = stated?.facts ?? {};
		const own = readers.get(name) ?? [];
		const purposes = own.map((job) => statementAtUse(history, job).purpose);
		const [missed] = missedByAccount.get(history.accountOf(name)) ?? [];
		// A missed job can be charged before the log names the account of its dataset.
		const charge =
			history.lastCharges.get(history.accountOf(name)) ?? (missed && history.lastCharges.get(name));
		const { epsilonAfter, epsilonLimit, accountUnit: unit } = charge?.facts ?? {};
		const safeguards = Map.groupBy(
			own.flatMap((job) => job.safeguards),
			(safeguard) => safeguard,
		);
		return {
			dataset: name,
			registeredAt: added?.facts.since ?? added?.time ?? null,
			removedAt: removed?.time ?? null,
			columns: added?.facts.columns ?? [],
			columnCount: (added?.facts.columns.length ?? 0) + (added?.facts.furtherColumns ?? 0),
			recordsAtMost: (extended ?? added)?.facts.recordsAtMost ?? null,
			...(added?.facts.unit && { sizeUnit: added.facts.unit }),
			statement,
			stated: stated === undefined ? null : { by: stated.actor ?? null, at: stated.time },
			earlierPurposes: [...new Set(purposes)].flatMap((one) =>
				one === statement.purpose ? [] : (one ?? []),
			),
			gaps: gapsOf(statement, laws),
			isPastRetention:
				removed === undefined && statement.retainUntil !== undefined && statement.retainUntil < dayOf(asOf),
			jobs: own.length,
			jobsWithoutPurpose: purposes.filter((purpose) => purpose === undefined).length,
			recipients: [...new Set(own.flatMap(({ recipients }) => recipients))].sort(),
			safeguards: [...safeguards].map(([safeguard, { length }]) => ({ safeguard, jobs: length })),
			budget:
				epsilonAfter === undefined || epsilonLimit === undefined
					? null
					: { epsilonSpent: epsilonAfter, epsilonLimit, ...(unit && { unit }) },
			...incompleteAfter(restored ?? missed?.restored, missed ? "datasetWithMissed" : "dataset"),
			...(missed && { includesMissedJobs: true as const }),
			entries: cited([added, extended, removed, stated, charge]),
		};
	});
}
