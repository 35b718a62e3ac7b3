/** Selects the dealings for an epoch among those that enough holders have received. */
import type { PeerId } from "../../crypto/primitives/identity.ts";

/**
 * Chooses dealers of whom enough holders have all dealings.
 *
 * Which holders have them all is what counts, not how many have each: corrupt dealers may each leave out another
 * holder. So it takes one after another that leaves the most holders; and where too few are left, it begins again
 * without the first, since whoever looks best may only have lied best.
 * @param held by holder: the dealers whose dealings it has
 * @param count dealers that a key needs
 * @param confirmations holders that must have them all
 * @param liars members that may look better than they are: how often to begin again
 * @param preferred dealers that are chosen first as long as enough holders are left, so that a member cannot keep one
 *   out by denying that it has its dealing
 */
export function chooseDealers(
	held: ReadonlyMap<PeerId, ReadonlySet<PeerId>>,
	count: number,
	confirmations: number,
	liars: number,
	preferred: ReadonlySet<PeerId> = new Set(),
): PeerId[] | undefined {
	if (held.size < confirmations) return undefined;
	let dealers = [...new Set([...held.values()].flatMap((has) => [...has]))].sort();
	const choose = (first: ReadonlySet<PeerId>) => {
		const chosen: PeerId[] = [];
		let holders = [...held.values()];
		while (chosen.length < count && holders.length >= confirmations) {
			const left = dealers
				.filter((dealer) => !chosen.includes(dealer))
				.map((dealer) => ({ dealer, holders: holders.filter((has) => has.has(dealer)) }));
			const favored = left.filter((one) => first.has(one.dealer) && one.holders.length >= confirmations);
			const best = (favored.length > 0 ? favored : left).reduce((a, b) =>
				b.holders.length > a.holders.length ? b : a,
			);
			chosen.push(best.dealer);
			holders = best.holders;
		}
		return { chosen, isEnough: holders.length >= confirmations };
	};
	for (let tries = 0; tries <= liars && dealers.length >= count; tries++) {
		const favoring = choose(preferred);
		const { chosen, isEnough } = favoring.isEnough || preferred.size === 0 ? favoring : choose(new Set());
		if (isEnough) return chosen.sort();
		dealers = dealers.filter((dealer) => dealer !== chosen[0]);
	}
	return undefined;
}
