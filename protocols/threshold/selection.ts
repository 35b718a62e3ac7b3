/** Selects the dealings for an epoch among those that enough holders have received. */
import type { PeerId } from "../../crypto/primitives/identity.ts";

/**
 * Chooses a set of dealers whose dealings are all held by enough holders.
 *
 * It is not enough that each dealing is widely held, because corrupt dealers may each omit a different
 * holder. The search greedily adds the dealer that keeps the most holders. If too few remain, it restarts
 * without the first choice, whose apparent reach may rest on lies.
 * @param held for each holder, the dealers whose dealings it has
 * @param count the number of dealers needed
 * @param confirmations the number of holders that must have all chosen dealings
 * @param liars the number of members that may lie, which bounds the restarts
 * @param preferred dealers to choose first while enough holders remain, so that a member cannot exclude one
 *   by denying receipt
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
