/** Keeps what follows from a new table's sketch alone, because it is compared with every earlier one. */
import type { Sketch } from "./sketch.ts";

const known = new WeakMap<Sketch, Map<unknown, unknown>>();

/** Returns `derive(sketch)`, which is computed once for each function. The result must not be changed. */
export function derivedOnce<Value>(sketch: Sketch, derive: (sketch: Sketch) => Value): Value {
	const values = known.get(sketch) ?? new Map<unknown, unknown>();
	if (!values.has(derive)) known.set(sketch, values.set(derive, derive(sketch)));
	return values.get(derive) as Value;
}
