/** Roster admission: which members may contribute, and how the seats of a buffered round are assigned. */
import { hashFields } from "#crypto/primitives/hash.ts";
import type { PeerId } from "../../contract.ts";
import type { Advert } from "../wire/messages.ts";
import { DOMAIN } from "../wire/sessionId.ts";

/**
 * A buffered round sums the first `capacity` contributions that are ready. Each member's signed advert
 * declares the model version that it trained from, counted in rounds.
 */
export interface BufferRules {
	/** The maximum roster size, at least 3. */
	readonly capacity: number;
	/**
	 * The oldest version that a member may declare. It excludes stale versions and those that the member
	 * already used.
	 */
	readonly oldestVersion: (member: PeerId) => number;
}

export interface Admission {
	/** Whether a member may contribute. */
	readonly isSelected: (member: PeerId) => boolean;
	/** The latest model version. */
	readonly round: number;
	readonly buffer?: BufferRules | undefined;
}

/** Returns why an author or its declared version is inadmissible, or undefined. */
export function admissionFlaw(
	{ author, version }: Pick<Advert, "author" | "version">,
	{ isSelected, round, buffer }: Admission,
): string | undefined {
	if (!isSelected(author)) return "it was not selected to contribute";
	if (buffer === undefined)
		return version === undefined ? undefined : "it declares a version in a round without a buffer";
	if (version === undefined) return "it does not declare which version it trained from";
	if (version > round) return `it declares version ${version}, which does not exist yet`;
	const oldest = buffer.oldestVersion(author);
	return version < oldest
		? `it declares version ${version}, but its oldest allowed version is ${oldest}`
		: undefined;
}

/**
 * Counts, for each member, the iterations of this round that failed while it held a seat without providing an
 * input. The count only orders the queue. A node counts every failure that it coordinated itself, but counts
 * each other coordinator's reports only once. False reports therefore add at most f to an honest member's
 * count, while the count of a member that keeps blocking the round is unbounded.
 */
export type IdleSeats = ReadonlyMap<PeerId, number>;

const NO_IDLE_SEATS: IdleSeats = new Map();

/**
 * Whether the ready members fill the buffer, and no awaited member has a lower idle-seat count than one of
 * them.
 */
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
 * Fills the buffer from the adverts. Priority goes to the fewest idle seats, then to the oldest version so
 * that nothing goes stale in the queue, then to a hash order.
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
