/**
 * Names members for people, and resolves what people type. Organization names need not be unique: a node that was
 * restored under a new identity usually keeps its name.
 */

export interface NamedMember {
	readonly peer: string;
	readonly organization: string;
	/** What distinguishes it from a namesake, such as when it joined. */
	readonly about?: string | undefined;
}

const SHORT_LENGTH = 8;
const PEER_ID = /^12D3KooW\w{44}$/;

/** Shortens a peer id longer than 12 characters to its last 8. */
export function shortPeer(peer: string): string {
	return peer.length > 12 ? `…${peer.slice(-SHORT_LENGTH)}` : peer;
}

/** Returns a member's name, with its short id if the name could also mean another. An unknown peer keeps its id. */
export function distinctName(members: readonly NamedMember[], peer: string): string {
	const member = members.find((one) => one.peer === peer);
	if (member === undefined) return peer;
	const meant = membersNamed(members, member.organization);
	return meant.length > 0 && meant.every((one) => one.peer === peer)
		? member.organization
		: withShortId(member);
}

/**
 * Returns every member that a text can mean. It may be a peer id, its last 8 or more characters with or without the
 * ellipsis, a name, or the result of {@link distinctName}.
 */
export function membersNamed<Member extends NamedMember>(members: readonly Member[], text: string): Member[] {
	const identified = members.filter(({ peer }) => peer === text);
	// An organization must not impersonate another by using its peer id as a name.
	if (identified.length > 0 || PEER_ID.test(text)) return identified;
	const ending = text.replace(/^(…|\.\.\.)/, "");
	return members.filter(
		(one) =>
			one.organization === text ||
			withShortId(one) === text ||
			(ending.length >= SHORT_LENGTH && one.peer.endsWith(ending)),
	);
}

/** Returns the message that refuses a text with several meanings. */
export function ambiguity(text: string, found: readonly NamedMember[]): string {
	const choices = found.map(
		({ peer, organization, about }) => `${peer} (${organization}${about ? `, ${about}` : ""})`,
	);
	return `"${text}" is ambiguous. Use one of these peer IDs: ${choices.join("; ")}.`;
}

/** Distinguishes a member by its link: a replaced identity is not connected. */
export function withLink(member: NamedMember & { readonly connected?: boolean }): NamedMember {
	return { ...member, about: member.connected ? "connected" : "not connected" };
}

function withShortId({ peer, organization }: NamedMember): string {
	return `${organization} (${shortPeer(peer)})`;
}
