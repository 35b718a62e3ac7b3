/** The RPC views of requests to change the charter. */
import { AlthingError } from "../../crypto/error.ts";
import {
	type Charter,
	type CharterChain,
	expiryOf,
	type PendingRequest,
	predecessorIn,
	requestIdOf,
} from "../../protocols/federation/index.ts";
import type { JsonObject } from "../api/common.ts";
import type { PendingRequest as PendingView } from "../api/federation/membership.ts";
import { changedRules } from "./changedRules.ts";
import { reviewAmendment } from "./rules/review.ts";

/** @param autoApproveJobs whether this node accepts jobs without a person */
export function pendingView(pending: PendingRequest, head: Charter, autoApproveJobs: boolean): PendingView {
	const { request, requestId, approvals, rejections, approvalsNeeded } = pending;
	const { change, author } = request;
	const joins = change.kind === "join" || change.kind === "succeed";
	const replaces = predecessorIn(request);
	const subject = change.kind === "expel" ? change.peer : author;
	const departs = change.kind === "expel" || change.kind === "leave";
	const member = departs ? head.members.find(({ peer }) => peer === subject) : undefined;
	const expiresMs = expiryOf(request);
	return {
		requestId,
		kind: change.kind === "rules" ? "amend" : change.kind === "succeed" ? "join" : change.kind,
		subject,
		...(replaces && { replaces }),
		...(member && { memberName: member.organization }),
		...(joins ? { organization: change.declaration.organization } : {}),
		sponsor: change.kind === "join" ? change.ticket.inviter : (replaces ?? author),
		...(change.kind === "expel" ? { reason: change.reason } : {}),
		requestedAt: request.requestedAt,
		...(expiresMs === undefined ? {} : { expiresAt: new Date(expiresMs).toISOString() }),
		approvals: [...approvals],
		rejections: [...rejections],
		approvalsNeeded,
		...(change.kind === "rules" && {
			changes: changedRules(head.rules, change.rules),
			review: reviewAmendment(head, change.rules, autoApproveJobs),
		}),
		...(joins ? { declaration: JSON.parse(JSON.stringify(change.declaration)) as JsonObject } : {}),
	};
}

/**
 * Returns the pending request whose id starts with this prefix.
 * @param stored the ids of all requests that this node has stored
 * @throws AlthingError `federation.request_not_found` unless exactly one matches
 */
export function findRequest(
	pending: readonly PendingView[],
	chain: CharterChain,
	stored: ReadonlySet<string>,
	prefix: string,
): PendingView {
	const [found, another] = pending.filter(({ requestId }) => requestId.startsWith(prefix));
	const notFound = (why: string) =>
		new AlthingError("federation.request_not_found", why, { requestId: prefix });
	const listed = "`althing federation pending` lists them";
	if (another !== undefined)
		throw notFound(`several requests begin with ${prefix}; give more of the id; ${listed}`);
	if (found !== undefined) {
		// An author can find two requests with the same short id in minutes, and swap them after the review.
		if (![...stored].some((id) => id !== found.requestId && id.startsWith(prefix))) return found;
		throw notFound(
			`an earlier request also began with ${prefix}, so this may not be the one that you reviewed. Review it with \`althing inbox ${found.requestId}\`, then give that whole id`,
		);
	}
	const decided = chain.links.find(({ charter }) =>
		charter.changes.some((request) => requestIdOf(request).startsWith(prefix)),
	);
	if (decided === undefined) throw notFound(`no request ${prefix} is pending on this node; ${listed}`);
	throw notFound(`request ${prefix} already took effect in charter version ${decided.charter.version}`);
}
