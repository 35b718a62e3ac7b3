/** Determines whether a share renewal is due, why, and whether it is overdue. */
import type { CharterChain } from "../../protocols/federation/index.ts";
import { type KeyView, newKeyOrder, refreshMs } from "../../protocols/threshold/index.ts";
import type { KeyStatus } from "../api/federation/thresholdKey.ts";

type Renewal = NonNullable<KeyStatus["renewal"]>;

const MINUTE_MS = 60_000;
/**
 * How long a renewal may be pending before it is overdue. A scheduled one is not urgent, and may wait for
 * members that are offline overnight.
 */
const GRACE_MS: Readonly<Record<Renewal["reason"], number>> = {
	former_member: 5 * MINUTE_MS,
	new_key: 5 * MINUTE_MS,
	requested: 5 * MINUTE_MS,
	scheduled: 24 * 60 * MINUTE_MS,
};

/** The most urgent renewal that is due, an overdue one first; null if none is. */
export function pendingRenewal(
	{ latest, refreshRequestedMs }: Pick<KeyView, "latest" | "refreshRequestedMs">,
	chain: Pick<CharterChain, "head" | "at">,
	unixMs: number,
): Renewal | null {
	if (latest === undefined) return null;
	const scheduledMs = latest.sinceMs + refreshMs(chain.head);
	const order = newKeyOrder(chain, latest);
	const due = [
		["new_key", order && Date.parse(order.createdAt)],
		["former_member", departureMs(latest.keyset, chain)],
		["requested", refreshRequestedMs],
		["scheduled", scheduledMs <= unixMs ? scheduledMs : undefined],
	] as const;
	const pending = due.flatMap(([reason, sinceMs]) =>
		sinceMs === undefined
			? []
			: { reason, since: new Date(sinceMs).toISOString(), overdue: unixMs - sinceMs >= GRACE_MS[reason] },
	);
	return pending.find(({ overdue }) => overdue) ?? pending[0] ?? null;
}

/** Returns the time of the first charter version that dropped a holder that has not rejoined. */
function departureMs(
	{ holders, charterVersion }: NonNullable<KeyView["latest"]>["keyset"],
	chain: Pick<CharterChain, "head" | "at">,
): number | undefined {
	const gone = holders.filter((holder) => !chain.head.members.some(({ peer }) => peer === holder));
	for (let version = charterVersion + 1; gone.length > 0 && version <= chain.head.version; version++) {
		const { members, createdAt } = chain.at(version) ?? chain.head;
		if (gone.some((holder) => !members.some(({ peer }) => peer === holder))) return Date.parse(createdAt);
	}
	return undefined;
}
