/** Classifies a job's errors: which end it, and which it waits out. None of them stops the node. */
import { AlthingError, hasCode } from "#crypto/error.ts";
import { NO_ANSWER, TRAINER_LEFT } from "#src/techniques/training/local/attachedTrainer.ts";
import { DISK_FULL } from "../../api/diskFull.ts";

const INTERNAL_ERROR = "job.internal_error";
/** The operating system's errors that an operator can act on. */
const SYSTEM_ERROR = /\b(EACCES|EDQUOT|EIO|EMFILE|ENOENT|ENOMEM|ENOSPC|EROFS):/;

/**
 * Returns the error that a job reports for anything thrown. An unexpected error's text may quote a record, so it is
 * replaced: data scientists read a job's reason, and some protocols send it to other members.
 */
export function jobErrorOf(error: unknown): AlthingError {
	if (hasCode(error, "training.apply_failed")) return jobErrorOf(error.cause);
	if (error instanceof AlthingError && error.code !== "workers.task_failed") return error;

	const systemCode = error instanceof Error ? SYSTEM_ERROR.exec(error.message)?.[1] : undefined;
	const what = systemCode === undefined ? "an internal error" : `the system error ${systemCode}`;
	const message = `The job encountered ${what}. The operator can find the details in the node's log.`;
	return new AlthingError(INTERNAL_ERROR, message, {}, { cause: error });
}

/**
 * Whether a failed contribution ends the job at this node at once. A bug or a lack of memory would recur, a diverged
 * global model is the same for all, and a trainer that keeps failing needs an operator. After other errors, the
 * others may finish the round without this node: see runtime/withdrawals.ts.
 * @param isNeeded whether no round can finish without this node
 */
export function endsJobHere(code: string, isNeeded: boolean): boolean {
	if ([INTERNAL_ERROR, "workers.memory", "training.diverged", "trainer.keeps_failing"].includes(code))
		return true;
	// The charter admits no participant with so few records.
	if (code === "policy.few_records") return true;
	// The next attempt may succeed.
	if (code === "workers.crashed" || code === "workers.queue_full") return false;
	return isNeeded && !awaitsRemedy(code);
}

/** Whether a contribution that the others must wait for can never succeed. They are told the error's message. */
export function endsJobForAll(code: string): boolean {
	return code === "study.too_many_times" || code === "study.other_records";
}

/** The trainer is gone, or came back with other code, records or weights. */
const UNTIL_RESTARTED = [
	NO_ANSWER,
	TRAINER_LEFT,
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

/** The budget, the dataset or disk space is not available until a person provides it. */
const UNTIL_PROVIDED = [
	"budget.delegated",
	"budget.exceeded",
	"budget.expired",
	"budget.frozen",
	"budget.no_account",
	"job.no_data",
	DISK_FULL,
	"trainer.not_approved",
	"trainer.not_attached",
];

/** Nothing has failed: the node only votes, is computing another update, or is stopping. */
const NO_FAILURE = ["training.excluded", "training.not_prepared", "workers.aborted", "workers.stopped"];

/** Whether a job may wait without a limit after this error, because its cause lies outside the job and can be removed. */
export function awaitsRemedy(code: string): boolean {
	return [UNTIL_RESTARTED, UNTIL_REACHABLE, UNTIL_PROVIDED, NO_FAILURE].some((codes) => codes.includes(code));
}
