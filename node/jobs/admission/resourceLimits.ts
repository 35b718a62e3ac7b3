/** Checks that a planned job fits its own delta, and the node's limits on messages, memory and disk space. */

import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import type { Encodable } from "#crypto/encoding/cborWriter.ts";
import { AlthingError } from "#crypto/error.ts";
import { MAX_SPEC_BYTES } from "#protocols/agreement/messages.ts";
import { shownSchema } from "#src/catalog/ownSchema.ts";
import { traitsOf } from "#src/catalog/techniques.ts";
import { inputCount } from "#src/data/features/featureEncoder.ts";
import { isKeyedByPerson } from "#src/data/features/keyColumns.ts";
import type { JobPlan } from "#src/jobs/jobPlan.ts";
import { listedRecords } from "#src/jobs/keyedPersons.ts";
import type { OwnRecords } from "#src/jobs/ownRecords.ts";
import type { Participation } from "#src/jobs/participation.ts";
import type { Specification } from "#src/jobs/specification.ts";
import { SLACK_SHARE } from "#src/privacy/accounting/filter.ts";
import { DELTA_RESERVE, requireSlackFits } from "#src/privacy/slack.ts";
import { DISK_FULL } from "../../api/diskFull.ts";
import { MAX_JOB_PAYLOAD_BYTES } from "../../network/port.ts";
import type { DiskSpace } from "../../store/diskSpace.ts";
import { type Judgement, type Refusal, refusalBy, refuse } from "./judgement.ts";

/**
 * Rejects a job whose proposal no node could read, not even this one from its own journal.
 * @throws AlthingError `job.too_large`
 */
export function requireProposalRoom(spec: Specification): void {
	const sizeBytes = encodeCanonical(spec as Specification & Encodable).length;
	if (sizeBytes <= MAX_SPEC_BYTES) return;
	throw new AlthingError(
		"job.too_large",
		`The job and its schema take ${sizeBytes} bytes, but the limit is ${MAX_SPEC_BYTES}. Use fewer columns, categories or bin edges. If the schema has a long \`ignore\` list, move it to a mapping.`,
		{ sizeBytes, maxBytes: MAX_SPEC_BYTES },
	);
}

/**
 * Rejects a job whose updates exceed the message limit. It would otherwise fail silently in every round.
 * @param messageBytes the largest message that this organization accepts
 * @throws AlthingError `job.message_too_large`, with both sizes
 */
export function requireMessageRoom(plan: Pick<JobPlan, "messageBytes">, messageBytes: number): void {
	if (plan.messageBytes <= messageBytes) return;
	const MiB = (bytes: number) => `${Math.ceil((10 * bytes) / 2 ** 20) / 10} MiB`;
	const remedy =
		messageBytes < MAX_JOB_PAYLOAD_BYTES
			? " (network.limits.maximumPayloadMiB). Raise that limit, or use"
			: ". Use";
	throw new AlthingError(
		"job.message_too_large",
		`this job sends messages of ${MiB(plan.messageBytes)}, but this organization accepts at most ${MiB(messageBytes)}${remedy} a smaller model or compressed updates`,
		{ messageBytes: plan.messageBytes, allowedBytes: messageBytes },
	);
}

/**
 * Rejects a job whose rounds would cost more delta than it states.
 * @throws AlthingError `job.invalid`
 */
export function requireDeltaRoom(spec: Specification, plan: Pick<JobPlan, "slack" | "ownSlack">): void {
	const { promise } = traitsOf(spec);
	if (promise === undefined) return;

	const reserve = promise.filterEpsilon === undefined ? DELTA_RESERVE : SLACK_SHARE;
	requireSlackFits(promise, plan.ownSlack ?? plan.slack ?? 0, reserve);
}

/** Up to this number of rows, the memory estimate for a dataset with persons does not depend on them. */
const MIN_ESTIMATED_ROWS = 2 ** 14;

/**
 * Returns the rows to estimate memory for. A job loads all rows of each person, so counting persons would let a wide
 * job exhaust the node's memory. Other members see whether a job fits, so rows are rounded up to a power of two.
 */
function rowsToLoad({
	trainingRows,
	heldOutRows,
	publicRows,
}: Pick<OwnRecords, "trainingRows" | "heldOutRows" | "publicRows">): number {
	const units = trainingRows + heldOutRows;
	if (publicRows === undefined) return units;
	return 2 ** Math.ceil(Math.log2(Math.max(MIN_ESTIMATED_ROWS, units, publicRows)));
}

export function refusalByMemory(
	{
		spec,
		policy,
		dataset: registered,
		self,
		submitter,
	}: Pick<Judgement, "spec" | "policy" | "dataset" | "self" | "submitter">,
	plan: JobPlan,
	{ participants }: Participation,
): Refusal | undefined {
	const dataset = registered(spec.data.set);
	const { stream, description: own } = dataset ?? {};
	const description =
		own && shownSchema(spec, { peer: self, submitted: submitter === self, description: own });
	const unfed = stream?.refusal(plan.passes);
	if (unfed !== undefined) return refusalBy(unfed);
	const rows = dataset === undefined || stream !== undefined ? 0 : rowsToLoad(dataset);
	const columns = description === undefined ? 0 : inputCount(description);
	const list = dataset && {
		listedRecords: listedRecords(dataset),
		listsPersons: isKeyedByPerson(dataset.description),
	};
	const bytes = plan.footprintBytes({ rows, columns, participants, ...list }) + (stream?.bytes ?? 0);
	const allowed = policy.maximumMemoryMiB * 2 ** 20;
	if (bytes <= allowed) return undefined;

	const limit = `our policy allows ${policy.maximumMemoryMiB}`;
	// The estimate follows from the number of rows, which is not public for a dataset of persons.
	if (dataset?.publicRows !== undefined)
		return refuse(
			"policy.memory",
			`the job needs too much memory on this node: ${limit} MiB (policy.maximumMemoryMiB)`,
		);
	return refuse(
		"policy.memory",
		`the job needs ${Math.ceil(bytes / 2 ** 20)} MiB of memory on this node, but ${limit} (policy.maximumMemoryMiB)`,
	);
}

/** A round needs the last state, the next one and the model, each with at least four bytes for a parameter. */
const DISK_BYTES_PER_PARAMETER = 3 * 4;

/** Returns the disk space without which a job cannot finish a round. It may need more, and then pauses. */
export function estimateDiskBytes(spec: Judgement["spec"]): number {
	return DISK_BYTES_PER_PARAMETER * (traitsOf(spec).model?.parameters() ?? 0);
}

/** Other members read the reason, so it does not say how much is free. */
export async function refusalByDisk(
	spec: Judgement["spec"],
	space: Pick<DiskSpace, "hasRoomFor">,
): Promise<Refusal | undefined> {
	if (await space.hasRoomFor(estimateDiskBytes(spec))) return undefined;
	return refuse(
		DISK_FULL,
		"our node's disk is too full for this job. Submit it again once our operator has freed space",
	);
}
