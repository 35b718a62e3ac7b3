/** Who may be on a roster: everybody or a selection; in buffered rounds whoever is ready, with what it declares. */
import { hashFields } from "../../../crypto/primitives/hash.ts";
import type { PeerId } from "../../contract.ts";
import type { Advert } from "../wire/messages.ts";
import { DOMAIN } from "../wire/sessionId.ts";

/**
 * A buffered round sums the contributions of the first `capacity` members that have one ready. Each declares in
 * its signed advert which version of the model it trained from: the number of rounds before it.
 */
export interface BufferRules {
	/** Largest roster, at least 3. */
	readonly capacity: number;
	/** The oldest version that a member may declare: not too stale, and none that it has contributed from before. */
	readonly oldestVersion: (member: PeerId) => number;
}

export interface Admission {
	/** Who may contribute at all. */
	readonly isSelected: (member: PeerId) => boolean;
	/** The newest version there is. */
	readonly round: number;
	readonly buffer?: BufferRules | undefined;
}

/** What is wrong with an author or with the version it declares; undefined where nothing is. */
export function admissionFlaw(
	{ author, version }: Pick<Advert, "author" | "version">,
	{ isSelected, round, buffer }: Admission,
): string | undefined {
	if (!isSelected(author)) return "it is none of those selected to contribute";
	if (buffer === undefined)
		return version === undefined ? undefined : "it declares a version in a round without a buffer";
	if (version === undefined) return "it does not declare which version it trained from";
	if (version > round) return `it declares version ${version}, which does not exist yet`;
	const oldest = buffer.oldestVersion(author);
	return version < oldest ? `it declares version ${version}; it may use none before ${oldest}` : undefined;
}

/**
 * For each member, how often an iteration of this round failed while it held a seat without an input. It only orders the
 * queue. A node counts every failure that it coordinated itself, but the reports of each other coordinator once. So false
 * reports add at most f to an honest member's count, whereas that of a member that keeps blocking the round has no limit.
 */
export type IdleSeats = ReadonlyMap<PeerId, number>;

const NO_IDLE_SEATS: IdleSeats = new Map();

/** Whether the members that are ready fill the buffer, and no awaited member has left fewer seats idle than one of them. */
export function isBufferFull(
	ready: readonly PeerId[],
	awaited: readonly PeerId[],
	capacity: number,
	idleSeats = NO_IDLE_SEATS,
): boolean {
	const idle = (member: PeerId) => idleSeats.get(member) ?? 0;
	const lastSeated = ready.map(idle).sort((a, b) => a - b)[capacity - 1];
	return lastSeated !== undefined && awaited.every((member) => idle(member) >= lastSeated);
}

/**
 * The adverts that a roster takes when there are more than the buffer holds: those with the fewest idle seats, among them
 * the oldest versions, so that nothing goes stale in the queue, then in an order that nobody chose.
 */
export function fillBuffer(
	adverts: readonly Advert[],
	sidPre: Uint8Array,
	capacity: number,
	idleSeats = NO_IDLE_SEATS,
): Advert[] {
	const idle = ({ author }: Advert) => idleSeats.get(author) ?? 0;
	const ticket = ({ author }: Advert) =>
		Buffer.from(hashFields(`${DOMAIN}/buffer`, sidPre, author)).toString("hex");
	return [...adverts]
		.sort(
			(a, b) => idle(a) - idle(b) || (a.version ?? 0) - (b.version ?? 0) || (ticket(a) < ticket(b) ? -1 : 1),
		)
		.slice(0, capacity);
}
