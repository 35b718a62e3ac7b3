/**
 * Exit codes of the command line.
 *
 * | code | meaning |
 * |---|---|
 * | 0 | success |
 * | 1 | failure; the message gives the reason |
 * | 2 | usage error: unknown command or option, bad value, or unreadable or invalid input file |
 * | 3 | the node is not running |
 * | 4 | not permitted: missing, unknown, expired or revoked token, or insufficient role |
 * | 5 | not found, such as a job, model, dataset, request or federation |
 * | 6 | refused by policy or privacy budget, or the job was rejected |
 * | 7 | timed out |
 * | 8 | `althing setup` only: the node is running, but the other members cannot be reached |
 * | 130 | interrupted (Ctrl-C) |
 *
 * `althing start` uses the daemon's codes instead (`node/lifecycle/exitCodes.ts`).
 */
import { AlthingError } from "#crypto/error.ts";

export const exitCodes = {
	ok: 0,
	failed: 1,
	usage: 2,
	notRunning: 3,
	notPermitted: 4,
	notFound: 5,
	refused: 6,
	timedOut: 7,
	unreachable: 8,
	interrupted: 130,
} as const;

export type ExitCode = (typeof exitCodes)[keyof typeof exitCodes];

const byCode: Readonly<Record<string, ExitCode>> = {
	"rpc.not_running": exitCodes.notRunning,
	"rpc.stopping": exitCodes.notRunning,
	"rpc.unauthenticated": exitCodes.notPermitted,
	"rpc.forbidden": exitCodes.notPermitted,
	"dashboard.disabled": exitCodes.notPermitted,
	"rpc.invalid_params": exitCodes.usage,
	"evaluation.bad_column": exitCodes.usage,
	"evaluation.bad_groups": exitCodes.usage,
	"compliance.always_applies": exitCodes.usage,
	"compliance.bad_expiry": exitCodes.usage,
	"compliance.bad_period": exitCodes.usage,
	"compliance.wrong_role": exitCodes.usage,
	"approval.invalid": exitCodes.usage,
	"audit.ambiguous": exitCodes.usage,
	"federation.ambiguous_member": exitCodes.usage,
	"audit.bad_policy": exitCodes.usage,
	"compliance.empty_period": exitCodes.usage,
	"compliance.future_request": exitCodes.usage,
	"compliance.unknown_right": exitCodes.usage,
	"analysis.bad_sweep": exitCodes.usage,
	"analysis.no_synthetic_records": exitCodes.usage,
	"analysis.too_few_records": exitCodes.usage,
	"analysis.unsupported": exitCodes.usage,
	"data.bad_derivation": exitCodes.usage,
	"expression.invalid": exitCodes.usage,
	"expression.too_large": exitCodes.usage,
	"job.invalid": exitCodes.usage,
	"job.invalid_file": exitCodes.usage,
	"job.not_submitted": exitCodes.refused,
	"job.refused_by_policy": exitCodes.refused,
	"job.upgrade_needed": exitCodes.refused,
	"model.wrong_format": exitCodes.usage,
	"opening.refused": exitCodes.refused,
	"psi.unusable_keys": exitCodes.refused,
	"query.invalid": exitCodes.usage,
	"query.needs_delta": exitCodes.usage,
	"privacy.bad_plan": exitCodes.usage,
	"trainer.bad_bundle": exitCodes.usage,
	"trainer.needs_approval": exitCodes.refused,
	"train.interrupted": exitCodes.interrupted,
	"train.rejected": exitCodes.refused,
	"federation.refused": exitCodes.refused,
	"federation.none": exitCodes.notFound,
};

/** Returns the exit code for an error. */
export function exitCodeOf(error: unknown): ExitCode {
	if (!(error instanceof AlthingError)) return exitCodes.failed;
	const known = byCode[error.code];
	if (known !== undefined) return known;
	const [area = "", reason = ""] = error.code.split(".", 2);
	if (area === "usage") return exitCodes.usage;
	if (/(^|_)not_found$/.test(reason)) return exitCodes.notFound;
	if (/(^|_)timeout$/.test(reason)) return exitCodes.timedOut;
	if (area === "policy" || area === "budget") return exitCodes.refused;
	return exitCodes.failed;
}
