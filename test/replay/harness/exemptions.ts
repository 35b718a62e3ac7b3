/** The only facts that may differ between a run and its replay. Each exemption has a name and a reason. */
import { type Disclosure, exactItems } from "#src/jobs/disclosure.ts";
import type { Pair } from "./neighbours.ts";

/** Times, and what follows from the scheduling of messages. No disclosure statement claims to hide them. */
const TIMING = [
	/^[^=]*(Ms|[sS]econds|toldAt)(\.\w+)? = /,
	// Totals over messages, each of which is compared by itself.
	/^[^=]*[. ]bytes_?(sent|received)\b/i,
	// Digests of batches of messages and MLflow requests, which are compared one by one.
	/^audit (messages\.(sent|received)|egress\.sent)\./,
	// Votes, certificates and key shares are not sent where others' came first. They carry hashes and signatures.
	// A session's masked inputs and public parts follow from records, and are compared.
	/ sends (\S+ (?!\S*(session|fast)\/(input|slice|publicPart)\b)(\w+\/)*(decision|certified|session|fast)|key-requests)/,
	/^audit key\.used\./,
	// Signs of life, and reminders to a peer that is late.
	/ sends \S+ (\w+\/)*(heartbeat|working|want\w*) /,
	// A position in the audit log.
	/^alerts\.alerts\.\d+\.entry = /,
	// Periodic work outside jobs.
	/ sends (answer to )?(federation|keys|witnessing|offers|audit\/messages|clock) /,
	/^audit (log\.checkpoint|observed\.\w+|compliance\.changed)\./,
];

/** A dataset's public size, and the lists of keys that are padded to it. */
const PUBLIC_SIZE = [
	/ data\.(show|list\.datasets\.\d+)\.(rows|heldOutRows) = /,
	/^audit data\.(added|used)\.facts\.\w*(records|rows)/i,
	/\.keysQueried = |^audit job\.keys_queried\./,
	/ sends (psi|alignment)\//,
];

/** The result of a job without differential privacy, which its statement names as exact. */
const EXACT_RESULT = [
	/ job \d+\.(answer|presentation\.result|history|finalEvaluation)\./,
	/ job \d+ model/,
	/^MLflow /,
	/\/publicPart\.content/,
	/^audit model\.\w+\.facts\.(hash|sha256|sizeBytes) /,
];

/** An exact study states that the last digits of its totals depend on how they are split. Its printed tables are rounded. */
const LAST_DIGITS = [/ job \d+\.(answer|presentation\.result)\.[^=]* = -?\d+\.\d{7,}(e-\d+)?$/];

/** The guarantee compares files that are both accepted. The node's own audit log records that it refused one. */
const REFUSED_FILE = [/^audit rpc\.refused\./];

/** @param disclosures of the jobs that ran */
export function exemptions(pair: Pair, disclosures: readonly Disclosure[]): RegExp[] {
	const claimsPrivacy = disclosures.some(({ items }) =>
		items.some(({ protection }) => protection.kind === "differential_privacy"),
	);
	const isExact = !claimsPrivacy && disclosures.some((statement) => exactItems(statement).length > 0);
	const namesSize = disclosures.every(({ items }) =>
		items.some(({ protection }) => protection.kind === "public_size"),
	);
	const ofResult = pair.keepsTotals ? LAST_DIGITS : EXACT_RESULT;
	return [
		...TIMING,
		...(pair.changesPublicSize && namesSize ? PUBLIC_SIZE : []),
		...(pair.mayRefuseFormat ? REFUSED_FILE : []),
		...(isExact ? ofResult : []),
	];
}
