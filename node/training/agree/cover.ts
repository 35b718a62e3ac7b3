/**
 * Decides whether the approval of a measurement covers a training. The proposer is not trusted: the training must have the
 * schema that this node derived itself, reveal only what the measurement's statement lists, and stay within its epsilon.
 */
import { toHex } from "#crypto/encoding/cbor.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { type Charter, listMembersWithRecords } from "#protocols/federation/index.ts";
import { disclosureOf, traitsOf } from "#src/catalog/techniques.ts";
import { effectiveSchema } from "#src/data/derivation/effectiveSchema.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { isSameValue } from "#src/data/schemaDifferences.ts";
import type { Disclosure } from "#src/jobs/disclosure.ts";
import { MODEL_KINDS } from "#src/learning/modelKinds.ts";
import { composed, gaussian, selfComposed } from "#src/privacy/accounting/events.ts";
import { rdpOf } from "#src/privacy/accounting/rdp.ts";
import type { BudgetLedger } from "#src/privacy/budget/ledger.ts";
import type { PlannedJob } from "#src/privacy/budget/plans.ts";
import { PARTITIONS } from "#src/privacy/budget/records.ts";
import { filterFor } from "#src/privacy/budget/statement.ts";
import { partitionsOf } from "#src/privacy/budget/units.ts";
import { DELTA_RESERVE } from "#src/privacy/slack.ts";
import { buildTargetKeys, type Measuring } from "#src/techniques/queries/followedBy.ts";
import { multiplierOf } from "#src/techniques/queries/plan.ts";
import type { RegisteredDataset } from "../../data/datasets.ts";
import { type Follower, filterOf } from "../../jobs/admission/followUps.ts";
import type { Cover, JointRun } from "../runs/runs.ts";

/** Returns what the approval of a completed measurement covers. @param dataset with its measured schema */
export function buildCover(
	measurement: Follower & { readonly spec: Measuring },
	dataset: RegisteredDataset,
): Cover {
	const { spec, charter, proposal } = measurement;
	return {
		...spec.followedBy,
		submitter: proposal.submitter,
		members: digestMembers(charter),
		datasetAddedAt: dataset.addedAt,
		noiseMultiplier: multiplierOf(spec.query),
		sitesPerPerson: traitsOf(spec).promise?.person?.sitesPerPerson,
		items: disclosureOf(spec).items.map(({ id }) => id),
		assumptions: listAssumptions(disclosureOf(spec)),
	};
}

/**
 * Returns why a training is not the one that was approved, or undefined if it is.
 * @param inForce the federation's current charter
 */
export function explainMismatch(
	job: Follower,
	cover: Cover,
	dataset: RegisteredDataset | undefined,
	inForce: Charter,
): string | undefined {
	if (dataset?.addedAt !== cover.datasetAddedAt || dataset.deliveries !== undefined)
		return "the dataset has changed since your approval";
	if (job.proposal.submitter !== cover.submitter) return "another member has submitted it";
	if ([job.charter, inForce].some((charter) => digestMembers(charter) !== cover.members))
		return "the federation's members have changed since your approval";
	return explainOtherTerms(job, cover, dataset.description);
}

/**
 * Returns why a training and its measurement would exceed the approved epsilon, or undefined if they would not. The plan's
 * total is enough to decide this, because the node never charges more (node/jobs/tasks/hardLimit.ts).
 */
export function explainExcessCost(
	ledger: BudgetLedger,
	{ measurement }: JointRun,
	{ epsilon, delta, noiseMultiplier }: Cover,
	{ dataset, costs }: PlannedJob,
): string | undefined {
	const times = ledger.jobs.timesCharged(measurement!);
	const measured = selfComposed(gaussian(noiseMultiplier), times);
	// A person at several organizations pays for the training and for the evaluation.
	const curves = PARTITIONS.map((partition) => {
		const paid = costs.filter((cost) => partitionsOf(cost).includes(partition));
		return rdpOf(composed(measured, ...paid.map(({ event }) => event)));
	});
	// The first filter proves the approved guarantee, however the proposer chose the job from the measurement.
	const approved = { epsilonLimit: epsilon, deltaLimit: delta * (1 - 2 * DELTA_RESERVE) };
	const filters = [approved, filterOf(ledger, dataset)].map(filterFor);
	const total = Math.max(...filters.flatMap((filter) => curves.map((curve) => filter.epsilonOf(curve))));
	const repeated = times === 1 ? "" : `, which was charged ${times} times`;
	return total <= epsilon
		? undefined
		: `with the measurement${repeated}, it would cost epsilon ${Number(total.toPrecision(3))} at this organization, but only ${epsilon} was approved`;
}

/** @param measured this organization's registered schema */
export function explainOtherTerms(
	{ spec }: Follower,
	cover: Cover,
	measured: DatasetSchema,
): string | undefined {
	const traits = traitsOf(spec);
	const { promise, start, code, selection, sums, personalizes, recorded } = traits;
	if (!isSameValue(spec.data.description, effectiveSchema(measured, buildTargetKeys(cover), "model")))
		return "it has a different label, different features or a cohort";

	const isBuiltIn = MODEL_KINDS.some((kind) => kind === Reflect.get(recorded.model, "kind"));
	if (!isBuiltIn || (start ?? code) !== undefined) return "it does not train a built-in model from scratch";

	const { rowsPerPerson, sitesPerPerson } = promise?.person ?? {};
	const hasUnit =
		!promise?.coversOrganization &&
		rowsPerPerson === cover.rowsPerPerson &&
		sitesPerPerson === cover.sitesPerPerson;
	const hasPlainNoise = !traits.hasNoiseHistory && promise?.filterEpsilon === undefined;
	if (
		promise?.mechanism !== "distributed_gaussian" ||
		!hasPlainNoise ||
		!hasUnit ||
		promise.delta > cover.delta
	)
		return "it has a different mechanism, unit of privacy or delta";

	const statement = disclosureOf(spec);
	const isListed = statement.items.every(
		({ id, to, protection }) =>
			cover.items.includes(id) &&
			(protection.kind === "public_size" ||
				(protection.kind === "differential_privacy" && to.kind === "participants")),
	);
	const isOfAll = sums === "synchronous" && selection === undefined && !personalizes;
	const isAssumed = listAssumptions(statement).every((one) => cover.assumptions.includes(one));
	const showsInputs = traits.showsContributions || traits.revealsProjections;
	if (!isListed || !isOfAll || !isAssumed || showsInputs)
		return "it reveals or assumes more than the approved statement";
	return undefined;
}

function listAssumptions({ items }: Disclosure): string[] {
	return [...new Set(items.flatMap(({ assumes }) => assumes))];
}

function digestMembers(charter: Charter): string {
	const peers = listMembersWithRecords(charter)
		.map(({ peer }) => peer)
		.sort();
	return toHex(hashFields("althing/approved-members/1", Buffer.from(peers.join(" "))));
}
