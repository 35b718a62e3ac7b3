/** Why an image is refused. No error quotes a file's name or contents. */
import { AlthingError } from "../../crypto/error.ts";

export const MAX_IMAGE_MIB = 128;
export const MAX_MEGAPIXELS = 100;
/** JPEG's own limit. It bounds the weights of resizing. */
export const MAX_SIDE_PIXELS = 65_535;

const TO_PNG = "Convert it with ImageMagick: `mogrify -format png FILE`";

/** Each completes "the image ...". */
export const IMAGE_FAULTS = {
	outside: "is outside the folder of its table",
	absent: "does not exist, or cannot be opened",
	format: "is not a PNG, JPEG, TIFF, WebP, BMP or DICOM file. Save it as PNG",
	gif: `is a GIF file, which is not supported. ${TO_PNG}`,
	heif: `is a HEIC or AVIF file, which is not supported. ${TO_PNG}`,
	jpeg2000: `is a JPEG 2000 file, which is supported only within DICOM. ${TO_PNG}`,
	variant: `is a rare variant of JPEG, TIFF or BMP. ${TO_PNG}`,
	dicom:
		"is an unsupported variant of DICOM, such as video, 32-bit gray or 16-bit color. Save it as PNG from a viewer, and list that file and its patient in a table",
	headless: "lacks the header of a DICOM file. Add it with DCMTK: `dcmconv OLD NEW`",
	report: "is a DICOM file without pixels, such as a report",
	oversized: `has more than ${MAX_MEGAPIXELS} megapixels, ${MAX_SIDE_PIXELS} pixels a side or ${MAX_IMAGE_MIB} MiB`,
	pages: "has several pages or frames. Save each one that you need as a file of its own",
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
