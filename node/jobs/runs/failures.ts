/** Classifies the errors that end one job at this node without stopping the node. */
import { AlthingError } from "../../../crypto/error.ts";
import type { ResolvedSpecification } from "../../../src/catalog/specification.ts";
import { techniqueOf } from "../../../src/catalog/techniques.ts";
import { contributionMsOf } from "../../../src/jobs/keys/commonKeys.ts";
import { NO_ANSWER } from "../../../src/techniques/training/local/attachedTrainer.ts";

/**
 * Errors that end a job of any technique: divergence, exceeded resource limits, and a lost state that
 * resuming can fetch.
 */
const ANY_JOBS = ["learning.not_finite", "workers.timeout", "workers.memory", "training.lost_state"];

/**
 * Returns the cause of a training error if it affects only this job, and otherwise undefined. A sum that
 * cannot be applied, for example because of the learning rate, or a task that exceeds its limits ends the
 * job. Any other training error stops the node.
 */
export function ownFailureIn(error: unknown, spec: ResolvedSpecification): AlthingError | undefined {
	if (!(error instanceof AlthingError)) return undefined;
	// A round's model went missing before it was recorded. A resumed job fetches it from the others.
	if (error.code === "model.missing_state") return error;
	if (error.code !== "training.apply_failed") return undefined;
	const { cause } = error;
	return cause instanceof AlthingError && isOwnFailure(cause, spec) ? cause : undefined;
}

/** Whether an error is caused by the job itself, and would recur. */
export function isOwnFailure({ code }: AlthingError, spec: ResolvedSpecification): boolean {
	return [...ANY_JOBS, ...(techniqueOf(spec).endedBy ?? [])].includes(code);
}

/**
 * Whether a failed contribution ends the job at this node. Running out of memory would recur and harm other
 * jobs, a diverged global model is the same for all, and a trainer that keeps failing needs an operator. A
 * late contribution may succeed in the next round.
 */
export function endsJobHere(code: string): boolean {
	return ["workers.memory", "training.diverged", "trainer.keeps_failing"].includes(code);
}

/** Whether a contribution that the others must wait for can never succeed. They are told the error's message. */
export function endsJobForAll(code: string): boolean {
	return code === "study.too_many_times";
}

/** The trainer is gone, or came back with other code, records or weights. */
const UNTIL_RESTARTED = [
	NO_ANSWER,
	"trainer.away",
	"trainer.cannot_start",
	"trainer.changed",
	"trainer.other_base",
	"trainer.other_layout",
	"trainer.other_unit",
	"trainer.no_layers",
	"data.changed",
];

/** The data's server or the Ray cluster is down, or is being set up. */
const UNTIL_REACHABLE = [
	"data.unreadable",
	"data.credentials",
	"cluster.unreachable",
	"cluster.not_installed",
	"cluster.other_build",
	"cluster.bad_key_file",
	"cluster.other_key",
];

/**
 * Whether a failed contribution may succeed once its trainer or its data are back. A failed clipping test must not be
 * repeated until it passes. Nor must a task that may have failed for the size of its sample.
 */
export function isTransient(error: unknown): error is AlthingError {
	return error instanceof AlthingError && [...UNTIL_RESTARTED, ...UNTIL_REACHABLE].includes(error.code);
}

/** The number of phases within which the others finish a round without this node, if they can. */
const PHASES = 6;

/** Tracks jobs whose local training diverged and that have completed no round since. */
export class DivergedJobs {
	readonly #since = new Map<string, { readonly atMs: number; readonly error: AlthingError }>();

	/** @param code the reason that this node withdrew from a round */
	withdrawn(jobId: string, code: string, reason: string, nowMs: number): void {
		if (code !== "learning.not_finite" || this.#since.has(jobId)) return;
		this.#since.set(jobId, { atMs: nowMs, error: new AlthingError(code, reason) });
	}

	/** A round completed without this node, so the next one starts from a different model. */
	progressed(jobId: string): void {
		this.#since.delete(jobId);
	}

	/**
	 * Returns the divergence error once it is clear that the others cannot complete a round without this node.
	 */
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
