/** `althing privacy audit`: has the node attack a job's privacy claim, and prints the verdict. */

import { AlthingError } from "#crypto/error.ts";
import { requireNoViolation } from "#src/analysis/privacyAudit/violation.ts";
import type { ResultOf } from "../../rpc/methods/index.ts";
import { exitCodes } from "../common/exitCodes.ts";
import { jobIdOf, namedJobs } from "../common/names.ts";
import type { Session } from "../common/session.ts";
import { fields, figure } from "../common/text.ts";
import { readJobFile } from "./jobFile.ts";

export interface AuditOptions {
	readonly data?: string;
	readonly job?: string;
	readonly attacker: "sums" | "model";
	readonly canaries?: number;
	readonly rounds?: number;
	readonly participants?: number;
	readonly significance?: number;
}

/**
 * Audits the job with this id or name, or that of a file, and returns the exit code.
 * @throws AlthingError `usage.invalid`, `audit.violation` and the node's refusals
 */
export async function auditJob(
	session: Session,
	id: string | undefined,
	options: AuditOptions,
): Promise<number> {
	const { client, out } = session;
	const { attacker, canaries, rounds, participants, significance } = options;
	const spec = await readSpec(session, id, options.job);
	const dataset = options.data ?? (spec.data as { readonly set?: string } | undefined)?.set;
	if (dataset === undefined) throw new AlthingError("usage.invalid", "The job names no dataset. Add --data.");

	if (!out.json) out.note("Training with canaries. This can take a few minutes.");
	const request = { dataset, spec, attacker, canaries, rounds, participants, significance };
	const answer = await (await client()).call("privacy.audit", request);
	out.result(answer, formatAudit);

	// With --json the verdict is part of the document. Otherwise a violation is reported as an error.
	if (!out.json) requireNoViolation(answer);
	return answer.violated ? exitCodes.failed : exitCodes.ok;
}

async function readSpec({ client, out }: Session, id: string | undefined, file: string | undefined) {
	if (id === undefined && file !== undefined) return readJobFile(file);
	if (id !== undefined && file === undefined) {
		const job = await jobIdOf({ client, out }, id, { list: namedJobs });
		return (await (await client()).call("job.show", { job })).spec;
	}
	throw new AlthingError(
		"usage.invalid",
		"Give either a job's id or --job FILE. `althing job ls` lists the ids.",
	);
}

function formatAudit(audit: ResultOf<"privacy.audit">): string {
	const { oneRunEpsilon, gaussianEpsilon } = audit.ceiling;
	const isMeasured = gaussianEpsilon !== undefined;
	const measured = `at least ${figure(audit.independent.gaussianEpsilonLower)}, assuming independent canaries and Gaussian noise`;
	const ceilings = isMeasured
		? `lower bounds of ${figure(oneRunEpsilon)} and ${figure(gaussianEpsilon)}, respectively`
		: `a lower bound of ${figure(oneRunEpsilon)}`;
	const figures = fields([
		["claimed epsilon", `${figure(audit.claimedEpsilon)} at delta ${audit.delta}`],
		["rounds", audit.rounds],
		["canaries", audit.canaries],
		["epsilon at least", `${figure(audit.oneRun.epsilonLower)}, with no assumptions about the mechanism`],
		...(isMeasured ? [["measured", measured] as const] : []),
		["could have shown", `${ceilings}, if the attack had made no mistakes`],
		["error probability", `at most ${audit.significance}`],
	]);
	if (audit.violated) return figures;

	const advice = isMeasured
		? "Raise --canaries or --rounds."
		: "Raise --canaries, up to one per record, or use --attacker sums.";
	const verdict = audit.inconclusive
		? `Inconclusive: ${audit.canaries} canaries are too few to refute this claim, even if the job added no noise. ${advice}`
		: "No violation found. This does not prove privacy; see docs/how-to/plan-and-audit-privacy.md.";
	return `${figures}\n\n${verdict}`;
}
