/**
 * The keys of a job file that name members. A signed job has peer ids there, so names and short ids are replaced before
 * the job is validated.
 */

/** A place in a job that names a member. */
export interface MemberReference {
	readonly path: readonly (string | number)[];
	readonly text: string;
	/** Whether the text is the last key of the path, rather than its value. */
	readonly isKey: boolean;
}

/** Each holds one member or a list. A single value of `waitFor` is a keyword. */
const VALUES = [
	"data.from",
	"data.publishedBy",
	"results.to",
	"results.value.of",
	"evaluation.sites",
	"waitFor",
];
/** Its keys are members. */
const KEYED = ["data", "at"];

/** @param job not validated yet; anything of another shape is left to the job's schema */
export function memberReferences(job: unknown): MemberReference[] {
	const values = VALUES.flatMap((key) => {
		const path = key.split(".");
		const value = valueAt(job, path);
		return Array.isArray(value)
			? value.map((text, i) => ({ path: [...path, i], text }))
			: { path, text: key === "waitFor" ? undefined : value };
	});
	const keyed = valueAt(job, KEYED);
	return [
		...values.flatMap(({ path, text }) => (typeof text === "string" ? { path, text, isKey: false } : [])),
		...Object.keys(isObject(keyed) ? keyed : {}).map((text) => ({
			path: [...KEYED, text],
			text,
			isKey: true,
		})),
	];
}

/**
 * Returns a copy of a job with peer ids in place of names.
 * @param peerOf returns undefined for a text that names no member, which stays for the schema to refuse
 */
export function withPeerIds<Job>(job: Job, peerOf: (text: string) => string | undefined): Job {
	const copy = structuredClone(job);
	for (const { path, text, isKey } of memberReferences(job)) {
		const peer = peerOf(text);
		const parent = valueAt(copy, path.slice(0, -1)) as Record<string | number, unknown>;
		// A second entry for one member keeps its name, so that the schema refuses it.
		if (peer === undefined || (isKey && Object.hasOwn(parent, peer))) continue;
		parent[isKey ? peer : path.at(-1)!] = isKey ? parent[text] : peer;
		if (isKey) delete parent[text];
	}
	return copy;
}

function valueAt(root: unknown, path: MemberReference["path"]): unknown {
	return path.reduce((value, key) => (isObject(value) ? value[key] : undefined), root);
}

function isObject(value: unknown): value is Record<string | number, unknown> {
	return typeof value === "object" && value !== null;
}
