/** Chooses the shards that CI runs after `npm test` and the shards `extended` and `simulated`. */
import { dirname, matchesGlob } from "node:path";
import { CORE, INSTALL_MINUTES, type Need, SHARDS, type Shard, SUPPLEMENT } from "./shards.ts";

const CI_MINUTES = 48;
/** Room for a shard that takes longer than recorded. */
const MARGIN = 1.25;

/**
 * Whether a change touches a shard's sources, one of its test files, or a helper beside one.
 * @param files the shard's test files
 */
export function isTouched({ sources }: Shard, files: readonly string[], changed: readonly string[]): boolean {
	return changed.some((path) => {
		if (path.endsWith(".test.ts")) return files.includes(path);
		if (files.some((file) => dirname(file) === dirname(path))) return true;
		return sources.some((glob) => matchesGlob(path, `${glob}{,/**}`));
	});
}

/** Returns the supplement, the touched shards and the others. Each turn starts both groups at another shard. */
export function inOrder(touched: readonly Shard[], turn: number): Shard[] {
	const rotating = SHARDS.filter((shard) => shard !== SUPPLEMENT);
	const groups = [true, false].map((isWanted) =>
		rotating.filter((one) => touched.includes(one) === isWanted),
	);
	return [SUPPLEMENT, ...groups.flatMap((group) => group.map((_, i) => group[(turn + i) % group.length]!))];
}

/**
 * Whether a shard and its installation end within CI's time.
 * @param clock `coreMinutes` is what `npm test` took, which shows whether this machine is slow
 */
export function fits(
	shard: Shard,
	missing: readonly Need[],
	clock: { readonly elapsedMinutes: number; readonly coreMinutes: number },
): boolean {
	const minutes = missing.reduce<number>((sum, need) => sum + INSTALL_MINUTES[need], shard.minutes);
	const slowdown = Math.max(1, clock.coreMinutes / CORE.minutes);
	return clock.elapsedMinutes + minutes * slowdown * MARGIN <= CI_MINUTES;
}
