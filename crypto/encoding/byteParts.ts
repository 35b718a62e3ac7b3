/** Long byte strings held as consecutive parts, so that adding a prefix or suffix does not copy a vector. */
export type ByteParts = Uint8Array | readonly Uint8Array[];

export function partsOf(bytes: ByteParts): readonly Uint8Array[] {
	return bytes instanceof Uint8Array ? [bytes] : bytes;
}

/** Returns the parts as one array. Copies only if there is more than one part. */
export function joined(bytes: ByteParts): Uint8Array {
	if (bytes instanceof Uint8Array) return bytes;
	const [first, ...others] = bytes;
	if (first !== undefined && others.length === 0) return first;
	return writtenInto(new Uint8Array(sizeOf(bytes)), bytes);
}

export function sizeOf(parts: readonly ArrayLike<unknown>[]): number {
	return parts.reduce((size, { length }) => size + length, 0);
}

/** Writes the parts consecutively into `target`, and returns it. */
export function writtenInto<Item, Target extends { set(items: ArrayLike<Item>, at: number): void }>(
	target: Target,
	parts: readonly ArrayLike<Item>[],
): Target {
	let at = 0;
	for (const part of parts) {
		target.set(part, at);
		at += part.length;
	}
	return target;
}

/** Returns the memory of a typed array, without copying it. */
export function viewBytes({ buffer, byteOffset, byteLength }: ArrayBufferView): Uint8Array {
	return new Uint8Array(buffer, byteOffset, byteLength);
}
