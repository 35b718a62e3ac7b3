/** Finds statements that a member should never have signed together. */
import { toHex } from "#crypto/encoding/cbor.ts";
import type { Statement } from "#protocols/decision/index.ts";

export type Said = Statement & { readonly slot: number | string };

/** Slots and iterations in which there are two votes, or a skip beside a final statement. */
export function contradictionsForTests(statements: readonly Said[]): string[] {
	const said = new Map<string, Set<string>>();
	for (const one of statements) {
		const value = "value" in one ? toHex(one.value) : "";
		for (const key of one.kind === "vote" ? ["vote"] : ["end"]) {
			const id = `${one.slot}/${one.iteration}/${key}`;
			said.set(id, (said.get(id) ?? new Set()).add(`${one.kind} ${value}`));
		}
	}
	return [...said].filter(([, values]) => values.size > 1).map(([id]) => id);
}
