/** The step of `althing setup` that asks to join, unless the node already has. */
import { AlthingError, hasCode } from "#crypto/error.ts";
import { parseTicket } from "#protocols/federation/charter/ticket.ts";
import type { JsonObject } from "../../api/common.ts";
import type { FederationView } from "../../api/federation/membership.ts";
import type { RpcClient } from "../../rpc/client.ts";
import { isInteractive } from "../common/prompt.ts";
import type { Session } from "../common/session.ts";
import type { Invitation } from "../federation/invitation.ts";
import { reviewInvitation } from "../federation/joining.ts";
import { awaitMembers } from "../federation/members.ts";
import { notePolicy } from "../federation/policyNotes.ts";
import { createConflictError, type SetupFlags } from "./flags.ts";
import { askInvitation } from "./questions.ts";

/** A candidate's request has reached a member. An `undelivered` one has not, and the node keeps trying. */
export type Standing = "none" | "undelivered" | "refused" | "expired" | FederationView["standing"];

export interface Membership {
	readonly standing: Standing;
	readonly view?: FederationView;
	/** Why a request has not succeeded. */
	readonly failure?: AlthingError;
}

const FAILURE_CODES = {
	undelivered: "federation.unreachable",
	refused: "federation.refused",
	expired: "federation.ticket_expired",
} as const;

export async function findMembership(node: RpcClient): Promise<Membership> {
	try {
		const view = await node.call("federation.show", {});
		return { standing: view.standing, view };
	} catch (error) {
		if (!hasCode(error, "federation.none")) throw error;
		const state = error.facts.candidacy as keyof typeof FAILURE_CODES | "delivered" | undefined;
		if (state === undefined) return { standing: "none" };
		if (state === "delivered") return { standing: "candidate" };
		return { standing: state, failure: new AlthingError(FAILURE_CODES[state], error.message) };
	}
}

/** @throws AlthingError `usage.contradicts_node` */
export function requireSameFederation({ view, standing }: Membership, invitation: Invitation): void {
	const { federationId, federation } = parseTicket(invitation.ticket);
	if (view === undefined || (view.id === federationId && standing !== "former")) return;
	const relation = standing === "former" ? "is a former member of" : "belongs to another federation,";
	const toRejoin =
		view.id === federationId
			? " To rejoin the same federation after that, back the node up and restore it, which gives it a new identity."
			: "";
	throw createConflictError(
		"federation",
		`This ticket is for ${federation}, but the node ${relation} ${view.name}. Use another --data-dir, or stop the node and end that membership with \`althing federation abandon\`.${toRejoin}`,
	);
}

/**
 * Jobs wait for a person until the charter is confirmed, as after `althing federation join` in a terminal.
 * @returns the invitation that was used, and whether a request was sent
 * @throws AlthingError `usage.*`, `federation.*`. A request that fails is reported in the membership instead.
 */
export async function joinIfInvited(
	session: Session,
	plan: { invitation: Invitation | undefined; isInvitationSettled: boolean; declaration: JsonObject },
	flags: SetupFlags,
): Promise<{ invitation: Invitation | undefined; hasAsked: boolean }> {
	const node = await session.client();
	const before = await findMembership(node);
	const mayAsk = ["none", "refused", "expired"].includes(before.standing) && !plan.isInvitationSettled;
	const invitation =
		plan.invitation ?? (mayAsk && isInteractive(session.out) ? await askInvitation() : undefined);
	if (invitation === undefined) return { invitation, hasAsked: false };

	const { ticket, rules } = invitation;
	requireSameFederation(before, invitation);
	if (before.view !== undefined) return { invitation, hasAsked: false };
	if (before.standing === "candidate") {
		await requireSameRequest(node, invitation);
		return { invitation, hasAsked: false };
	}

	if (!plan.isInvitationSettled) await reviewInvitation(session, invitation, flags);
	else if (rules !== undefined) await notePolicy(session, rules);
	session.out.note("Asking to join ...");
	const params = { ticket, declaration: plan.declaration, waitSeconds: flags.wait, holdJobs: true };
	await node.call("federation.join", params).catch((error: unknown) => {
		if (!(error instanceof AlthingError && "candidacy" in error.facts)) throw error;
	});
	return { invitation, hasAsked: true };
}

/** The node ignores a repeated request, and refuses another one while members hold the first. */
async function requireSameRequest(node: RpcClient, invitation: Invitation): Promise<void> {
	try {
		await node.call("federation.join", { ticket: invitation.ticket, declaration: {} });
	} catch (error) {
		if (!hasCode(error, "federation.already_member")) throw error;
		const now = await findMembership(node);
		if (now.view !== undefined) return requireSameFederation(now, invitation);
		throw createConflictError(
			"federation",
			"The node has already asked to join with another ticket, and the members have received that request. Run the command without this ticket.",
		);
	}
}

/** Returns the membership, after waiting for a candidate's admission if `timeoutSeconds` is given. */
export async function settleMembership(
	session: Session,
	timeoutSeconds: number | undefined,
): Promise<Membership> {
	const node = await session.client();
	const found = await findMembership(node);
	if (timeoutSeconds === undefined || found.standing !== "candidate") return found;
	try {
		await awaitMembers(session, timeoutSeconds);
	} catch (error) {
		if (hasCode(error, "cli.wait_timeout")) return { ...found, failure: error };
		if (!hasCode(error, "federation.none")) throw error;
	}
	return findMembership(node);
}
