/** Names a conversion between units. The command line and the node share it. */
import type { Mismatch } from "../../api/jobs/fileFit.ts";

/** Returns a text such as `lb to kg (× 0.4536)`. */
export function nameConversion({ from, to, factor, offset }: NonNullable<Mismatch["conversion"]>): string {
	const shorten = (value: number) => Number(value.toPrecision(4));
	const sum = offset === 0 ? "" : ` ${offset < 0 ? "-" : "+"} ${shorten(Math.abs(offset))}`;
	const formula = `× ${shorten(factor)}${sum}`;
	return from === undefined ? formula : `${from} to ${to} (${formula})`;
}
