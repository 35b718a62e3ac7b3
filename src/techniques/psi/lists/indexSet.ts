/** A bit set over the indices of a list, which holds the result of a comparison. */
export class IndexSet {
	/** The bitmap. Index 0 is the lowest bit of the first byte. */
	readonly bytes: Uint8Array;

	/** @param of the number of bits, or existing bytes */
	constructor(of: number | Uint8Array) {
		this.bytes = typeof of === "number" ? new Uint8Array(Math.ceil(of / 8)) : of;
	}

	add(place: number): void {
		this.bytes[place >>> 3] = (this.bytes[place >>> 3] as number) | (1 << (place & 7));
	}

	has(place: number): boolean {
		return (((this.bytes[place >>> 3] as number) >>> (place & 7)) & 1) === 1;
	}

	get count(): number {
		let count = 0;
		for (const byte of this.bytes) for (let rest = byte; rest > 0; rest &= rest - 1) count++;
		return count;
	}
}
