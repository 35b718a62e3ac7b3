/** The key under which a round's metrics hold the value of a trainer's own metric. */

export const NAMED_PREFIX = "own:";

export function namedMetricKey(name: string): string {
	return NAMED_PREFIX + name;
}
