/**
 * Decides whether the approval of a measurement covers a training. The proposer is not trusted: the training must have the
 * schema that this node derived itself, reveal only what the measurement's statement lists, and stay within its epsilon.
 */
import { toHex } from "../../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../../crypto/error.ts";
import { hashFields } from "../../../crypto/primitives/hash.ts";
import type { Charter } from "../../../protocols/federation/index.ts";
import { disclosureOf, traitsOf } from "../../../src/catalog/techniques.ts";
import { effectiveSchema } from "../../../src/data/derivation/effectiveSchema.ts";
import type { DatasetSchema } from "../../../src/data/schema.ts";
import { isSameValue } from "../../../src/data/schemaDifferences.ts";
import type { Disclosure } from "../../../src/jobs/disclosure.ts";
import { MODEL_KINDS } from "../../../src/learning/modelKinds.ts";
import { composed, gaussian, selfComposed } from "../../../src/privacy/accounting/events.ts";
import { rdpOf } from "../../../src/privacy/accounting/rdp.ts";
import type { BudgetLedger } from "../../../src/privacy/budget/ledger.ts";
import type { PlannedJob } from "../../../src/privacy/budget/plans.ts";
import { PARTITIONS } from "../../../src/privacy/budget/records.ts";
import { filterFor } from "../../../src/privacy/budget/statement.ts";
import { partitionsOf } from "../../../src/privacy/budget/units.ts";
import { DELTA_RESERVE } from "../../../src/privacy/slack.ts";
import { buildTargetKeys, type Measuring, proposalIn } from "../../../src/techniques/queries/followedBy.ts";
import { multiplierOf } from "../../../src/techniques/queries/plan.ts";
import type { Datasets, RegisteredDataset } from "../../data/datasets.ts";
import { type Follower, type FollowUps, filterOf } from "../../jobs/admission/followUps.ts";
import { hasHardLimit } from "../../jobs/tasks/hardLimit.ts";
import type { FileTrainings, TrainingLimit } from "../../models/cost/fileTrainings.ts";
import { selectSharedNames } from "../member/sharedNames.ts";
import type { Cover, JointRun, JointRuns } from "../runs/runs.ts";
import { buildJobDescription } from "../train/cardText.ts";

interface Parts {
	readonly runs: JointRuns;
	readonly datasets: Pick<Datasets, "get">;
	readonly ledger: BudgetLedger;
	readonly limits: Pick<FileTrainings, "recordLimit" | "findLimit">;
}

/** Returns what the approval of a completed measurement covers. @param dataset with its measured schema */
export function coverOf(
	measurement: Follower & { readonly spec: Measuring },
	dataset: RegisteredDataset,
): Cover {
	const { spec, charter, proposal } = measurement;
	return {
		...spec.followedBy,
		submitter: proposal.submitter,
		members: membersOf(charter),
		datasetAddedAt: dataset.addedAt,
		noiseMultiplier: multiplierOf(spec.query),
		sitesPerPerson: traitsOf(spec).promise?.person?.sitesPerPerson,
		items: disclosureOf(spec).items.map(({ id }) => id),
		assumptions: assumptionsOf(disclosureOf(spec)),
	};
}

export class FileApprovals implements FollowUps {
	readonly #parts: Parts;
	/** By dataset: the last job that its approval did not cover, and why. */
	readonly #missed = new Map<string, { readonly jobId: string; readonly why: string }>();

	constructor(parts: Parts) {
		this.#parts = parts;
	}

	needsFile({ jobId, spec }: Pick<Follower, "jobId" | "spec">): boolean {
		const { runs, datasets } = this.#parts;
		const { set } = spec.data;
		return (
			proposalIn(spec) !== undefined &&
			(runs.get(set)?.measurement !== jobId || datasets.get(set) === undefined)
		);
	}

	requireFile(job: Follower): void {
		if (!this.needsFile(job)) return;
		const id = job.jobId.slice(0, 12);
		throw new AlthingError(
			"job.needs_file",
			`Job ${id} needs this organization's file. Run \`althing job approve ${id} --file FILE\`. Only an administrator can name a file, and can do so beforehand with \`althing job file ${id} FILE\`.`,
			{ job: job.jobId },
		);
	}

	isEarly({ spec }: Follower): boolean {
		const run = this.#parts.runs.get(spec.data.set);
		return isTraining(spec) && run !== undefined && !run.isMeasured && run.problem === undefined;
	}

	isReviewed({ spec }: Follower): boolean {
		return isTraining(spec) && this.#parts.runs.get(spec.data.set)?.review === true;
	}

	async claim(job: Follower, planned: PlannedJob | undefined, inForce: Charter): Promise<string | undefined> {
		const { jobId, spec } = job;
		const run = this.#parts.runs.get(spec.data.set);
		if (run?.cover === undefined || planned === undefined || !isTraining(spec)) return undefined;
		// An approval covers one training. A further one is an ordinary request, which needs no explanation.
		if ((run.training ?? jobId) !== jobId) {
			if (this.#repeatsWithinLimit(job, run, run.cover, planned))
				await this.#parts.limits.recordLimit(jobId, run.cover);
			return undefined;
		}

		const why = this.#missOf(job, run, run.cover, inForce) ?? this.#costMiss(run, run.cover, planned);
		if (why !== undefined) {
			this.#missed.set(run.dataset, { jobId, why });
			return undefined;
		}

		const { runs, limits } = this.#parts;
		if (run.review) {
			const why = `you asked to review the training. With the measurement, it stays within the approved epsilon ${run.cover.epsilon}`;
			this.#missed.set(run.dataset, { jobId, why });
			await limits.recordLimit(jobId, run.cover);
			return undefined;
		}
		// Nothing is awaited between the check and this, so no two trainings get one approval.
		await Promise.all([runs.update(run.dataset, { training: jobId }), limits.recordLimit(jobId, run.cover)]);
		return run.measurement;
	}

	async noteDecision({ jobId, spec, proposal: { submitter } }: Follower): Promise<void> {
		const { runs } = this.#parts;
		const run = runs.get(spec.data.set);
		if (run === undefined || run.proposal !== undefined || run.training !== undefined) return;

		const isOfProposer = submitter === (run.cover?.submitter ?? submitter);
		if (isTraining(spec) && isOfProposer) await runs.update(run.dataset, { training: jobId });
	}

	nameCategories({ spec }: Follower): ReturnType<FollowUps["nameCategories"]> {
		const run = isTraining(spec) ? this.#parts.runs.get(spec.data.set) : undefined;
		return run?.sharedNames && selectSharedNames(spec, run.sharedNames);
	}

	/** Returns how a proposal made the dataset of a training, or undefined for any other job or dataset. */
	findOrigin({ spec }: Pick<Follower, "spec">): "measured" | "exact" | undefined {
		const run = isTraining(spec) ? this.#parts.runs.get(spec.data.set) : undefined;
		if (run?.cover !== undefined) return "measured";
		return run?.isExact ? "exact" : undefined;
	}

	/** Returns the limit that this node has verified for a training, together with its dataset's measurement. */
	findLimit({ jobId }: Pick<Follower, "jobId">): Promise<TrainingLimit | undefined> {
		return this.#parts.limits.findLimit(jobId);
	}

	/** Tells an approver why a training waits. */
	explain({ jobId, spec }: Pick<Follower, "jobId" | "spec">): string[] {
		const missed = this.#missed.get(spec.data.set);
		return missed?.jobId === jobId
			? [`Your approval of the proposal does not extend to this training: ${missed.why}.`]
			: [];
	}

	/**
	 * Whether a further training was asked for with the approved epsilon and delta, and stays within them. Its description
	 * is only the submitter's claim, which keeps a training with a smaller epsilon from being shown with the approved one.
	 */
	#repeatsWithinLimit(job: Follower, run: JointRun, cover: Cover, planned: PlannedJob): boolean {
		const { data, description } = job.spec;
		const dataset = this.#parts.datasets.get(run.dataset);
		// The proposer has also measured its own file, which the cost below leaves out.
		if (run.proposal !== undefined || dataset === undefined || data.description === undefined) return false;
		if (description !== buildJobDescription(run.dataset, data.description, cover, {})) return false;
		return (termsMiss(job, cover, dataset.description) ?? this.#costMiss(run, cover, planned)) === undefined;
	}

	#missOf(job: Follower, run: JointRun, cover: Cover, inForce: Charter): string | undefined {
		const dataset = this.#parts.datasets.get(run.dataset);
		if (dataset?.addedAt !== cover.datasetAddedAt || dataset.deliveries !== undefined)
			return "the dataset has changed since";
		if (job.proposal.submitter !== cover.submitter) return "another member has submitted it";
		if ([job.charter, inForce].some((charter) => membersOf(charter) !== cover.members))
			return "the federation's members have changed since";
		return termsMiss(job, cover, dataset.description);
	}

	/** The plan's total is enough, because the node never charges more (node/jobs/tasks/hardLimit.ts). */
	#costMiss(
		{ measurement }: JointRun,
		{ epsilon, delta, noiseMultiplier }: Cover,
		{ dataset, costs }: PlannedJob,
	): string | undefined {
		const times = this.#parts.ledger.jobs.timesCharged(measurement!);
		const measured = selfComposed(gaussian(noiseMultiplier), times);
		// A person at several organizations pays for the training and for the evaluation.
		const curves = PARTITIONS.map((partition) => {
			const paid = costs.filter((cost) => partitionsOf(cost).includes(partition));
			return rdpOf(composed(measured, ...paid.map(({ event }) => event)));
		});
		// The first filter proves the approved guarantee, however the proposer chose the job from the measurement.
		const approved = { epsilonLimit: epsilon, deltaLimit: delta * (1 - 2 * DELTA_RESERVE) };
		const filters = [approved, filterOf(this.#parts.ledger, dataset)].map(filterFor);
		const total = Math.max(...filters.flatMap((filter) => curves.map((curve) => filter.epsilonOf(curve))));
		const repeated = times === 1 ? "" : `, which was charged ${times} times`;
		return total <= epsilon
			? undefined
			: `with the measurement${repeated}, it would cost epsilon ${Number(total.toPrecision(3))} here, and ${epsilon} was approved`;
	}
}

function isTraining({ technique }: Follower["spec"]): boolean {
	return technique === "federated_learning";
}

/** @param measured this organization's registered schema */
function termsMiss({ spec }: Follower, cover: Cover, measured: DatasetSchema): string | undefined {
	const { promise, start, code, selection, cohortSize, sums, personalizes, recorded } = traitsOf(spec);
	if (!isSameValue(spec.data.description, effectiveSchema(measured, buildTargetKeys(cover), "model")))
		return "it has another label, other features or a cohort";

	const isBuiltIn = MODEL_KINDS.some((kind) => kind === Reflect.get(recorded.model, "kind"));
	if (!isBuiltIn || (start ?? code) !== undefined) return "it does not train a built-in model from scratch";

	const { rowsPerPerson, sitesPerPerson } = promise?.person ?? {};
	const hasUnit =
		!promise?.coversOrganization &&
		rowsPerPerson === cover.rowsPerPerson &&
		sitesPerPerson === cover.sitesPerPerson;
	if (promise?.mechanism !== "distributed_gaussian" || !hasUnit || promise.delta > cover.delta)
		return "it has another mechanism, unit of privacy or delta";

	const statement = disclosureOf(spec);
	const isListed = statement.items.every(
		({ id, to, protection }) =>
			cover.items.includes(id) &&
			(protection.kind === "public_size" ||
				(protection.kind === "differential_privacy" && to.kind === "participants")),
	);
	const isOfAll = sums === "synchronous" && (selection ?? cohortSize) === undefined && !personalizes;
	const isAssumed = assumptionsOf(statement).every((one) => cover.assumptions.includes(one));
	if (!isListed || !isOfAll || !isAssumed) return "it reveals or assumes more than the approved statement";
	return hasHardLimit(spec) ? undefined : "a restart could make it cost more than the approved epsilon";
}

function assumptionsOf({ items }: Disclosure): string[] {
	return [...new Set(items.flatMap(({ assumes }) => assumes))];
}

function membersOf({ members }: Charter): string {
	const peers = members.map(({ peer }) => peer).sort();
	return toHex(hashFields("althing/approved-members/1", Buffer.from(peers.join(" "))));
}
