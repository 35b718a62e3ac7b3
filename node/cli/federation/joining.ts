/** `althing federation join`. */

import { AlthingError } from "#crypto/error.ts";
import type { Rules } from "#protocols/federation/charter/rules.ts";
import { extractTicketBody, parseTicket, requireUsable } from "#protocols/federation/charter/ticket.ts";
import type { JoinOutcome } from "../../api/federation/membership.ts";
import { changedRules } from "../../federation/changedRules.ts";
import { HOW_TO_CONFIRM } from "../../federation/confirmation.ts";
import { termsOf } from "../../federation/rules/terms.ts";
import { formatCommand } from "../common/commandLine.ts";
import { readObjectFile } from "../common/inputFile.ts";
import { confirmOnTerminal } from "../common/prompt.ts";
import { runningNode, type Session } from "../common/session.ts";
import { fields, printable, timeText } from "../common/text.ts";
import { type StartFlags, startIfAsked } from "../operations/background.ts";
import { type Invitation, readInvitation } from "./invitation.ts";
import { awaitMembers } from "./members.ts";
import { notePolicy } from "./policyNotes.ts";
import { OWN_POLICY, termsText } from "./termsText.ts";

export interface JoinFlags extends Omit<StartFlags, "organization"> {
	readonly ticketFile?: string;
	readonly declaration?: string;
	readonly wait: number;
	readonly waitForAdmission?: number;
	readonly holdJobs?: boolean;
	readonly dryRun?: boolean;
	readonly yes?: boolean;
}

const NO_RULES =
	"This ticket does not state the federation's rules. To read them first, ask for an invitation file from `althing federation invite --output .`.";

/** @throws AlthingError `usage.missing_ticket`, `usage.cancelled`, `federation.*`, `cli.wait_timeout` */
export async function joinFederation(
	session: Session,
	given: string | undefined,
	flags: JoinFlags,
): Promise<void> {
	const { client, out } = session;
	const invitation = await invitationIn(given, flags.ticketFile);
	const { ticket, rules } = invitation;
	const declaration = flags.declaration === undefined ? {} : await readObjectFile(flags.declaration);

	if (flags.dryRun) {
		const { federation, organization, inviter, expiresAt } = parseTicket(ticket);
		const stated = rules && { rules, ...termsOf(rules) };
		return out.result({ federation, organization, inviter, expiresAt, ...stated }, () =>
			invitationText(invitation),
		);
	}
	const hasNotedPolicy = await reviewInvitation(session, invitation, flags);

	await startIfAsked(session, { ...flags, organization: flags.start && inviteeOf(ticket) });
	const node = await client();
	if (rules !== undefined && !hasNotedPolicy) await notePolicy(session, rules);
	// A script from before `confirm` would wait for ever.
	const holdJobs = flags.holdJobs ?? (!out.json && process.stdout.isTTY);
	const params = { ticket, declaration, waitSeconds: flags.wait, ...(holdJobs && { holdJobs }) };
	const outcome = await node.call("federation.join", params);
	if (flags.waitForAdmission !== undefined)
		return reportAdmission(session, outcome, rules, flags.waitForAdmission);

	out.result(outcome, joinText);
	out.note(
		`Once admitted, confirm the charter, unless your inviter is the only other member. ${HOW_TO_CONFIRM}`,
	);
}

/**
 * Shows an invitation's rules, and asks for consent in a terminal.
 * @returns whether it also compared them with the node's policy, which needs a running node
 * @throws AlthingError `usage.cancelled`
 */
export async function reviewInvitation(
	session: Session,
	invitation: Invitation,
	{ yes }: Pick<JoinFlags, "yes">,
): Promise<boolean> {
	const { out } = session;
	const { rules } = invitation;
	out.note(rules === undefined ? NO_RULES : `${invitationText(invitation)}\n`);
	if (rules === undefined) return false;

	const isRunning = (await runningNode(session)) !== undefined;
	if (isRunning) await notePolicy(session, rules);
	if (!yes) await confirmOnTerminal(out, "Ask to join under these rules?");
	return isRunning;
}

async function reportAdmission(
	session: Session,
	{ requestId }: JoinOutcome,
	stated: Rules | undefined,
	timeoutSeconds: number,
): Promise<void> {
	const { out } = session;
	const view = await awaitMembers(session, timeoutSeconds);
	const rules = view.rules as Rules;
	const differences = stated === undefined ? [] : changedRules(stated, rules);
	const { charterHash } = view;

	out.result({ requestId, standing: view.standing, charterHash, differences }, () =>
		[
			printable(
				`Joined ${view.name}, with ${view.members.map(({ organization }) => organization).join(", ")}.`,
			),
			fields([["charter hash", charterHash]]),
			...differences.map(
				(change) => `Warning: The charter differs from the invitation: ${printable(change)}`,
			),
			...(stated === undefined || differences.length > 0 ? [termsText(rules)] : []),
		].join("\n"),
	);
	if (view.unconfirmed !== undefined) out.note(view.unconfirmed);
}

async function invitationIn(ticket: string | undefined, file: string | undefined): Promise<Invitation> {
	if (file !== undefined) return readInvitation(file);
	if (ticket !== undefined) {
		extractTicketBody(ticket, "If it is the name of a file, pass it with --ticket-file");
		return { ticket };
	}
	throw new AlthingError(
		"usage.missing_ticket",
		"Pass the ticket as an argument or with --ticket-file FILE.",
	);
}

/** Returns the organization that a ticket is for. A ticket that has expired must not create a node. */
function inviteeOf(text: string): string {
	const ticket = parseTicket(text);
	requireUsable(ticket, ticket.organization, Date.now());
	return ticket.organization;
}

function invitationText({ ticket, rules }: Invitation): string {
	const { federation, organization, inviter, expiresAt } = parseTicket(ticket);
	const about = fields([
		["federation", federation],
		["invitation for", organization],
		["inviter's peer id", inviter],
		["expires", timeText(expiresAt)],
	]);
	if (rules === undefined) return `${about}\n\n${NO_RULES}`;
	return `${about}\n\nThe rules, according to the inviter. A quorum of the members can change them.\n${termsText(rules)}\n${OWN_POLICY}`;
}

function joinText({ requestId, standing }: JoinOutcome): string {
	if (standing === "member") return `Joined. The members approved request ${requestId}.`;
	if (standing === "candidate")
		return `Asked to join. Request ${requestId} is waiting for the members' approval.`;
	return `The node is sending request ${requestId}. Run \`${formatCommand(["federation", "show"])}\` to see whether a member has received it.`;
}
