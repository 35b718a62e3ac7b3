/** Reads the orientation from Exif metadata, which has the layout of a TIFF file. */

const PREFIX = "Exif\0\0";
const ORIENTATION_TAG = 0x112;
const ENTRY_BYTES = 12;
const UPRIGHT = 1;

/** Returns the orientation, from 1 to 8. Like viewers, it takes an image with broken metadata to be upright. */
export function orientationOf(exif: Buffer = Buffer.alloc(0)): number {
	const tiff = exif.toString("latin1", 0, PREFIX.length) === PREFIX ? exif.subarray(PREFIX.length) : exif;
	const at = orientationAt(tiff);
	const orientation = at === undefined ? UPRIGHT : integerAt(tiff, at, 2);
	return orientation >= 1 && orientation <= 8 ? orientation : UPRIGHT;
}

/** Returns where the two bytes of the orientation are. */
export function orientationAt(tiff: Buffer): number | undefined {
	const directory = integerAt(tiff, 4, 4);
	const entries = integerAt(tiff, directory, 2);
	for (let entry = 0; entry < entries; entry++) {
		const at = directory + 2 + entry * ENTRY_BYTES;
		if (integerAt(tiff, at, 2) === ORIENTATION_TAG) return at + 8;
	}
	return undefined;
}

/** Returns 0 past the end. */
function integerAt(tiff: Buffer, at: number, bytes: number): number {
	if (at + bytes > tiff.length) return 0;
	return tiff.toString("latin1", 0, 2) === "II" ? tiff.readUIntLE(at, bytes) : tiff.readUIntBE(at, bytes);
}
