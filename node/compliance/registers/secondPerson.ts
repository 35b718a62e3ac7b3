/** The second-person rule for retraining (`policy.retrainNeedsSecondPerson`). Its only state is the audit log. */
import { AlthingError } from "../../../crypto/error.ts";
import { parseActor } from "../../../src/audit/actor.ts";
import { actorOf, type Caller, tokenHolderOf } from "../../api/call.ts";
import type { AuditLog } from "../../api/compliance/auditLog.ts";
import type { CheckedRetraining } from "./erasures.ts";

const REQUEST_DAYS = 7;
const DAY_MS = 24 * 3600 * 1000;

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
	const types = ["erasure.retraining_requested", "erasure.retraining_approved"] as const;
	const [last] = await audit.latest(1, { types, job });
	const isOpen =
		last?.type === "erasure.retraining_requested" &&
		last.facts.start === start &&
		Date.now() - Date.parse(last.time) <= REQUEST_DAYS * DAY_MS;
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
