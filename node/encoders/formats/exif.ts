/** Reads the orientation from Exif metadata, which has the layout of a TIFF file. */

const PREFIX = "Exif\0\0";
export const ORIENTATION_TAG = 0x112;
const ENTRY_BYTES = 12;
const UPRIGHT = 1;

/** Returns the orientation, from 1 to 8. Like viewers, it takes an image with broken metadata to be upright. */
export function orientationOf(exif: Buffer = Buffer.alloc(0)): number {
	const tiff = exif.toString("latin1", 0, PREFIX.length) === PREFIX ? exif.subarray(PREFIX.length) : exif;
	const entry = firstDirectoryOf(tiff).entries.find(({ tag }) => tag === ORIENTATION_TAG);
	const orientation = entry === undefined ? UPRIGHT : integerAt(tiff, entry.at + 8, 2);
	return orientation >= 1 && orientation <= 8 ? orientation : UPRIGHT;
}

/** Returns the tag and the offset of each entry, and whether another directory follows. */
export function firstDirectoryOf(tiff: Buffer) {
	const directory = integerAt(tiff, 4, 4);
	const offsetOf = (entry: number) => directory + 2 + entry * ENTRY_BYTES;
	const entries = Array.from({ length: integerAt(tiff, directory, 2) }, (_, entry) => ({
		tag: integerAt(tiff, offsetOf(entry), 2),
		at: offsetOf(entry),
	}));
	return { entries, hasNext: integerAt(tiff, offsetOf(entries.length), 4) !== 0 };
}

/** Returns 0 past the end. */
function integerAt(tiff: Buffer, at: number, bytes: number): number {
	if (at + bytes > tiff.length) return 0;
	return tiff.toString("latin1", 0, 2) === "II" ? tiff.readUIntLE(at, bytes) : tiff.readUIntBE(at, bytes);
}
