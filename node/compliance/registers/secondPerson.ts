/** The second-person rule for retraining (`policy.retrainNeedsSecondPerson`). Its only state is the audit log. */
import { AlthingError } from "#crypto/error.ts";
import { parseActor } from "#src/audit/actor.ts";
import type { Entry } from "#src/audit/entry.ts";
import { actorOf, type Caller, tokenHolderOf } from "../../api/call.ts";
import type { AuditLog } from "../../api/compliance/auditLog.ts";
import type { CheckedRetraining } from "./erasures.ts";

export const REQUEST_DAYS = 7;
const DAY_MS = 24 * 3600 * 1000;

/** Returns the request to retrain a job, unless it was approved or has lapsed. */
export async function awaitingSecondPerson(
	audit: AuditLog,
	job: string,
): Promise<Entry<"erasure.retraining_requested"> | undefined> {
	const types = ["erasure.retraining_requested", "erasure.retraining_approved"] as const;
	const [last] = await audit.latest(1, { types, job });
	if (last?.type !== "erasure.retraining_requested") return undefined;
	return Date.now() - Date.parse(last.time) <= REQUEST_DAYS * DAY_MS ? last : undefined;
}

/**
 * Logs the call as an approval if another caller has an open request for the same job and starting model.
 * Otherwise logs it as a request. An approval consumes the request.
 * @throws AlthingError `policy.second_person` for a request, `rpc.forbidden` without a token
 */
export async function requireSecondPerson(
	audit: AuditLog,
	{ job, dataset, start }: CheckedRetraining,
	caller: Caller,
): Promise<void> {
	const holder = tokenHolderOf(caller);
	const actor = actorOf(caller);
	const { tokenId } = caller;
	const last = await awaitingSecondPerson(audit, job);
	const isOpen = last !== undefined && last.facts.start === start;
	// A token that is replaced keeps its name, and still belongs to the same person. A name that the caller
	// chose does not count.
	if (isOpen && last.facts.tokenId !== tokenId && parseActor(last.actor ?? "").identity !== holder) {
		const facts = { tokenId, requestedBy: last.actor ?? last.facts.tokenId, start };
		await audit.append({ type: "erasure.retraining_approved", actor, job, dataset, facts });
		return;
	}
	await audit.append({
		type: "erasure.retraining_requested",
		actor,
		job,
		dataset,
		facts: { tokenId, start },
	});
	throw new AlthingError(
		"policy.second_person",
		`The request is logged, and nothing is proposed yet. policy.retrainNeedsSecondPerson requires a second person to run \`althing compliance retrain ${job} --start ${start ?? "random"}\` with another access token within ${REQUEST_DAYS} days.`,
		{ job },
	);
}
