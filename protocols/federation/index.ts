/**
 * The federation: its charter, the verified chain of charter versions, invitation tickets,
 * and the protocol by which members change the charter without all being online at once.
 *
 * @example
 * ```ts
 * const chain = CharterChain.found(key, { federation: "demo", rules: rulesSchema.parse({}), declaration, createdAt });
 * const member = new Membership({ self: key, chain, policy, writeAheads: [], random: randomBytes, unixMs: Date.now });
 * const { text } = member.invite({ organization: "North Clinic", expiresInMs, addresses }, nowMs);
 * // On the other node, where no chain is known yet:
 * const candidate = new Membership({ self: other, chain: undefined, policy, writeAheads: [], random: randomBytes, unixMs: Date.now });
 * carryOut(candidate.requestJoin(parseTicket(text), declaration, nowMs));
 * ```
 */

export { expiryOf } from "./approval/expiry.ts";
export type { Claim } from "./candidate.ts";
export {
	type ChainLink,
	CharterChain,
	charterSlot,
	type ForkProof,
} from "./charter/chain.ts";
export { type ChangeRequest, requestIdOf } from "./charter/changeRequest.ts";
export {
	type Charter,
	charterHash,
	charterHashText,
	corruptionOf,
	electorateOf,
	memberOf,
	minimumSurvivorsOf,
} from "./charter/charter.ts";
export {
	type Declaration,
	declarationSchema,
} from "./charter/declaration.ts";
export { type Grant, grantSchema, signGrant, verifyGrant } from "./charter/grant.ts";
export { protectionOf } from "./charter/protection.ts";
export { enlarges, isLarge, rulesSchema } from "./charter/rules.ts";
export { predecessorIn, predecessorsOf } from "./charter/succession.ts";
export {
	formatTicket,
	issueTicket,
	parseTicket,
	requireUsable,
	type Ticket,
	verifyTicket,
} from "./charter/ticket.ts";
export {
	isWithoutRecords,
	listMembersWithoutRecords,
	listMembersWithRecords,
	listRemarkedMembers,
} from "./charter/withoutRecords.ts";
export { Membership } from "./membership.ts";
export { decodeFederationMessage, encodeFederationMessage, type FederationMessage } from "./messages.ts";
export type { FederationOutput, PendingRequest } from "./outputs.ts";
export { approvalsNeededFor } from "./version/proposal.ts";
