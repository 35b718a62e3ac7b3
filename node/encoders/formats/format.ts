/** What each image format provides. Any error but an ImageError means that the file is damaged. */
import type { RulesVersion } from "#src/data/features/embeddedColumns.ts";

export interface Picture {
	readonly width: number;
	readonly height: number;
	/** [height, width, 4]: red, green, blue and an alpha that is not premultiplied. */
	readonly data: Uint8Array | Uint8ClampedArray;
}

/** A file of which no pixel has been decoded yet. */
export interface Header {
	readonly width: number;
	readonly height: number;
	/** Its Exif metadata. */
	readonly exif?: Buffer | undefined;
	/** Whether it has samples of 16 bits, which the versions reduce differently. */
	readonly isDeep?: boolean;
	decode(version: RulesVersion): Promise<Picture>;
}

export interface Format {
	/** @throws ImageError */
	readHeader(file: Buffer): Header;
}
