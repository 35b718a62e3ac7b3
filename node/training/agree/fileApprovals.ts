/** Tells admission which jobs need a member's file, and accepts the one training that an approval covers. */
import { AlthingError } from "#crypto/error.ts";
import type { Charter } from "#protocols/federation/index.ts";
import type { BudgetLedger } from "#src/privacy/budget/ledger.ts";
import type { PlannedJob } from "#src/privacy/budget/plans.ts";
import { readProposal } from "#src/techniques/queries/proposal.ts";
import type { Datasets } from "../../data/datasets.ts";
import type { Follower, FollowUps } from "../../jobs/admission/followUps.ts";
import type { FileTrainings, TrainingLimit } from "../../models/cost/fileTrainings.ts";
import { keepCurrentNames, selectSharedNames } from "../member/sharedNames.ts";
import type { Cover, JointRun, JointRuns } from "../runs/runs.ts";
import { buildJobDescription } from "../train/cardText.ts";
import { explainExcessCost, explainMismatch, explainOtherTerms } from "./cover.ts";

interface Parts {
	readonly runs: JointRuns;
	readonly datasets: Pick<Datasets, "get">;
	readonly ledger: BudgetLedger;
	readonly limits: Pick<FileTrainings, "recordLimit" | "findLimit">;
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
			readProposal(spec) !== undefined &&
			(runs.get(set)?.measurement !== jobId || datasets.get(set) === undefined)
		);
	}

	requireFile(job: Follower): void {
		if (!this.needsFile(job)) return;
		const id = job.jobId.slice(0, 12);
		throw new AlthingError(
			"job.needs_file",
			`Job ${id} needs this organization's file. Run \`althing job approve ${id} --file FILE\`. Only an administrator can specify a file. An administrator can also specify it before the job is approved, with \`althing job file ${id} FILE\`.`,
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

		const { runs, datasets, ledger, limits } = this.#parts;
		const why =
			explainMismatch(job, run.cover, datasets.get(run.dataset), inForce) ??
			explainExcessCost(ledger, run, run.cover, planned);
		if (why !== undefined) {
			this.#missed.set(run.dataset, { jobId, why });
			return undefined;
		}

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

	nameCategories({ jobId, spec }: Follower): ReturnType<FollowUps["nameCategories"]> {
		const run = isTraining(spec) ? this.#parts.runs.get(spec.data.set) : undefined;
		if (run?.sharedNames === undefined) return undefined;
		const dataset = this.#parts.datasets.get(run.dataset, jobId);
		return dataset && selectSharedNames(spec, keepCurrentNames(run.sharedNames, dataset));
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

	/**
	 * Whether a job's description is the one that `althing train` writes for a limit that this node knows: none, the one
	 * approved for the dataset, or the one verified for the job. Any other limit is only the submitter's claim.
	 */
	async hasGeneratedDescription(job: Pick<Follower, "jobId" | "spec">): Promise<boolean> {
		const { set, description: schema } = job.spec.data;
		if (schema === undefined) return false;

		const limits = [{}, this.#parts.runs.get(set)?.cover, await this.findLimit(job)];
		return limits.some(
			(limit) => limit && job.spec.description === buildJobDescription(set, schema, limit, {}),
		);
	}

	/** Explains to an approver why a training is waiting. */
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
		const why =
			explainOtherTerms(job, cover, dataset.description) ??
			explainExcessCost(this.#parts.ledger, run, cover, planned);
		return why === undefined;
	}
}

function isTraining({ technique }: Follower["spec"]): boolean {
	return technique === "federated_learning";
}
