/** Why an image is refused. No error quotes a file's name or contents. */
import { AlthingError } from "../../crypto/error.ts";

export const MAX_IMAGE_MIB = 128;
export const MAX_MEGAPIXELS = 100;
/** JPEG's own limit. It bounds the weights of resizing. */
export const MAX_SIDE_PIXELS = 65_535;

/** Each completes "the image ...". */
export const IMAGE_FAULTS = {
	outside: "is outside the folder of its table",
	absent: "does not exist, or cannot be opened",
	format: "is not a PNG, JPEG, TIFF or WebP file",
	variant: "is a variant of JPEG or TIFF that must be converted to PNG first",
	oversized: `has more than ${MAX_MEGAPIXELS} megapixels, ${MAX_SIDE_PIXELS} pixels a side or ${MAX_IMAGE_MIB} MiB`,
	pages: "has several pages or frames",
	depth: "has samples other than unsigned integers of up to 16 bits",
	damaged: "is damaged",
} as const;
export type ImageFault = keyof typeof IMAGE_FAULTS;

export class ImageError extends AlthingError {
	readonly fault: ImageFault;

	constructor(fault: ImageFault) {
		super("data.bad_image", `The image ${IMAGE_FAULTS[fault]}.`);
		this.fault = fault;
	}
}
