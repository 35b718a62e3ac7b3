/** Classifies the errors that end one job at this node without stopping the node. */
import { AlthingError } from "../../../crypto/error.ts";
import type { ResolvedSpecification } from "../../../src/catalog/specification.ts";
import { techniqueOf } from "../../../src/catalog/techniques.ts";
import { contributionMsOf } from "../../../src/jobs/keys/commonKeys.ts";

/** Of any computation: too much of it, or a step size that leads nowhere; and what a resumed job gets from the others. */
const ANY_JOBS = ["learning.not_finite", "workers.timeout", "workers.memory", "training.lost_state"];

/**
 * A sum that leads to no next state is a job's own doing, its step size for one, and the same at every
 * participant; a computation that exceeds its time or memory is too. It ends the job here. Whatever else stops
 * training stops the node.
 * @returns what an error of the training machine comes of, if that is the job's alone
 */
export function ownFailureIn(error: unknown, spec: ResolvedSpecification): AlthingError | undefined {
	if (!(error instanceof AlthingError)) return undefined;
	// The disk lost a round's model before it was recorded: a resumed job gets it from the others.
	if (error.code === "model.missing_state") return error;
	if (error.code !== "training.apply_failed") return undefined;
	const { cause } = error;
	return cause instanceof AlthingError && isOwnFailure(cause, spec) ? cause : undefined;
}

/** Whether a job fails by its own doing, and would again. */
export function isOwnFailure({ code }: AlthingError, spec: ResolvedSpecification): boolean {
	return [...ANY_JOBS, ...(techniqueOf(spec).endedBy ?? [])].includes(code);
}

/**
 * Whether a contribution that came to nothing ends the job here: one that takes too much memory would
 * take it again in every round, from all that runs beside it, a common model that has diverged is the same for
 * all, and a trainer that keeps failing wants a person. A late one may be in time the next time.
 */
export function endsJobHere(code: string): boolean {
	return ["workers.memory", "training.diverged", "trainer.keeps_failing"].includes(code);
}

/** A round without this site, from its first phase to its last, is over by then if the others can have one. */
const PHASES = 6;

/** Sites whose own training diverged, of jobs whose rounds have come to nothing since. */
export class DivergedSites {
	readonly #since = new Map<string, { readonly atMs: number; readonly error: AlthingError }>();

	/** @param code of what kept this site out of a round */
	withdrawn(jobId: string, code: string, reason: string, nowMs: number): void {
		if (code !== "learning.not_finite" || this.#since.has(jobId)) return;
		this.#since.set(jobId, { atMs: nowMs, error: new AlthingError(code, reason) });
	}

	/** A round is over, without this site: the next one starts from another model. */
	progressed(jobId: string): void {
		this.#since.delete(jobId);
	}

	/** Why the job cannot succeed: the others have no round without this site, which has nothing for it. */
	hopeless(
		jobId: string,
		aggregation: ResolvedSpecification["aggregation"],
		nowMs: number,
	): AlthingError | undefined {
		const diverged = this.#since.get(jobId);
		const roundMs = (PHASES - 1) * aggregation.phaseTimeoutMs + contributionMsOf(aggregation);
		return diverged !== undefined && nowMs - diverged.atMs > roundMs ? diverged.error : undefined;
	}
}
