/**
 * Public limits on the number of records at one organization. Circuits that compare or multiply are sized for them.
 * A limit that the job does not state is the largest public size among its participants. An organization above a limit refuses the job, because leaving records out would change the result silently.
 */
import { AlthingError } from "#crypto/error.ts";
import { publicRowsOf, recordCap } from "../../jobs/keys/recordCap.ts";
import type { OwnRecords, Unfit } from "../../jobs/ownRecords.ts";
import type { ProgramChoice } from "./program.ts";

/** The keys of a job that determine its caps. */
interface CappedJob {
	readonly technique: string;
	readonly privacy: { readonly mechanism: string };
	readonly data: { readonly set: string; readonly records?: number | undefined };
	readonly program: ProgramChoice;
}

export interface RecordCap {
	/** Its path in the job file. */
	readonly key: string;
	readonly records: number;
}

/** The maximum number of rows that one organization can share for training. */
export const MAX_SHARED_ROWS = 100_000;
/** The maximum number of values that one organization can contribute to a garbled median. */
export const MAX_MEDIAN_VALUES = 2 ** 16;
/** The number of rows assumed when a program that shares rows is planned without participants. */
const ASSUMED_ROWS = 1000;

/** The rows per organization that a circuit is sized for. A plan fills in an absent cap ({@link sizedJob}). */
export function sharedRowCap(stated: number | undefined): number {
	return recordCap(stated, {}, ASSUMED_ROWS);
}

interface CapKeys {
	readonly maximumRecordsPerSite?: number;
	readonly recordsPerSite?: number;
}

interface CapKey {
	/** Its path under `program`. */
	readonly key: "maximumRecordsPerSite" | "recordsPerSite";
	/** The largest value that it can have. */
	readonly limit: number;
}

const SUMS: readonly CapKey[] = [{ key: "maximumRecordsPerSite", limit: 1e9 }];
const ROWS: CapKey = { key: "recordsPerSite", limit: MAX_SHARED_ROWS };
/** The cap keys of each program that shares more than sums, by program name. */
const OTHER_KEYS: Readonly<Record<string, readonly CapKey[]>> = {
	logistic_regression: [ROWS],
	perceptron: [ROWS],
	scoring: [ROWS],
	median: [{ ...ROWS, limit: MAX_MEDIAN_VALUES }],
	extremes: [],
};

/**
 * The caps of a job's program, stated or not. Noised and encrypted sums have none, since they only add and have room for
 * any dataset. Joined records have none here: `data.maximumRecords` limits them.
 */
function capKeys({
	technique,
	privacy,
	data,
	program,
}: CappedJob): (CapKey & { readonly stated: number | undefined })[] {
	const onlyAdds = privacy.mechanism !== "none" || technique === "homomorphic_encryption";
	if (onlyAdds || data.records !== undefined) return [];
	const keys = program as CapKeys;
	return (OTHER_KEYS[program.name] ?? SUMS).map(({ key, limit }) => ({
		key,
		limit,
		stated: keys[key],
	}));
}

/** The caps that a job states. */
export function recordCaps(spec: CappedJob): RecordCap[] {
	return capKeys(spec).flatMap(({ key, stated }) =>
		stated === undefined ? [] : [{ key: `program.${key}`, records: stated }],
	);
}

/** Whether a cap of the job follows from the public sizes that its participants declare. */
export function followsSizes(spec: CappedJob): boolean {
	return capKeys(spec).some(({ stated }) => stated === undefined);
}

/**
 * The job with every cap filled in, for circuits, inputs and results.
 * @throws AlthingError `policy.many_records` if the largest participant is above the limit of the program
 */
export function sizedJob<Job extends CappedJob>(
	spec: Job,
	sizes: { readonly largestSize?: number | undefined },
): Job {
	if (sizes.largestSize === undefined) return spec;
	const records = recordCap(undefined, sizes);
	let program: Job["program"] & CapKeys = spec.program;
	for (const { key, limit, stated } of capKeys(spec)) {
		if (stated !== undefined) continue;
		if (records > limit)
			throw new AlthingError("policy.many_records", aboveLimit(spec, records, limit), { limit });
		program = { ...program, [key]: records };
	}
	return { ...spec, program };
}

function aboveLimit({ program }: CappedJob, publicSize: number, limit: number): string {
	return `${program.name} supports at most ${limit} records per organization, but a dataset has a public size of ${publicSize}; register a smaller dataset`;
}

/**
 * The refusal of an organization whose public size exceeds a cap. It depends on neither the exact number of records nor
 * on how many of them match `where`. Only exact jobs have caps, so the size counts rows, not persons.
 */
export function aboveCaps(spec: CappedJob, own: OwnRecords): Unfit | undefined {
	const publicSize = publicRowsOf(own);
	const limit = Math.min(...capKeys(spec).map((one) => one.limit));
	if (publicSize > limit) return { code: "policy.many_records", reason: aboveLimit(spec, publicSize, limit) };
	const exceeded = recordCaps(spec).filter(({ records }) => publicSize > records);
	if (exceeded.length === 0) return undefined;
	const keys = exceeded.map(({ key, records }) => `${key} (now ${records})`).join(" and ");
	return {
		code: "policy.many_records",
		reason: `dataset ${spec.data.set} has a public size of ${publicSize} records here, and no record is left out; raise ${keys} to at least ${publicSize}, or leave it out`,
	};
}

/**
 * Stops an exact job whose dataset was replaced by a larger one after the job was accepted: its circuit would overflow.
 * The error depends on the exact count, so the disclosure statement names it.
 * @param spec with its caps filled in
 * @param records exact number at this organization
 * @throws AlthingError `mpc.many_records`
 */
export function requireWithinCaps(spec: CappedJob, records: number): void {
	for (const cap of recordCaps(spec)) requireRoom(records, cap);
}

/** @throws AlthingError `mpc.many_records` if the records do not fit the cap */
export function requireRoom(records: number, cap: RecordCap): void {
	if (records <= cap.records) return;
	throw new AlthingError(
		"mpc.many_records",
		`The dataset has more records than ${cap.key} allows (${cap.records}). Submit the job again, with a higher value or without this key.`,
		{ key: cap.key },
	);
}
