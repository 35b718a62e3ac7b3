/** Names the formats of images that are not read, by a file's ending, and says how to convert them. */
import { quotePath } from "#src/shell.ts";

interface UnreadFormat {
	readonly name: string;
	readonly ending: RegExp;
	/** Without it, ImageMagick converts the format. */
	readonly advice?: string;
}

const SLICES = "Export the slices that you need as PNG or DICOM, for example with 3D Slicer.";

const UNREAD_FORMATS: readonly UnreadFormat[] = [
	{ name: "GIF", ending: /\.gif$/i },
	{ name: "HEIC", ending: /\.hei[cf]$/i },
	{ name: "AVIF", ending: /\.avif$/i },
	{ name: "JPEG 2000", ending: /\.(?:jp2|j2k|jpx)$/i },
	{ name: "JPEG XL", ending: /\.jxl$/i },
	{ name: "Netpbm", ending: /\.p[bgpn]m$/i },
	{ name: "SVG", ending: /\.svg$/i },
	{ name: "Photoshop", ending: /\.psd$/i },
	{ name: "Targa", ending: /\.tga$/i },
	{ name: "Camera raw", ending: /\.(?:dng|cr[23]|nef|arw)$/i },
	{ name: "NIfTI", ending: /\.nii(?:\.gz)?$/i, advice: SLICES },
	{ name: "NRRD or MetaImage", ending: /\.(?:nrrd|mha)$/i, advice: SLICES },
	{
		name: "Slide or microscope",
		ending: /\.(?:svs|ndpi|mrxs|scn|czi|nd2|lif)$/i,
		advice: "Export the regions that you need as PNG, for example with QuPath.",
	},
	{
		name: "Video",
		ending: /\.(?:mp4|avi|mov|mkv)$/i,
		advice: "Save a frame of each: `ffmpeg -i NAME.mp4 -frames:v 1 NAME.png`.",
	},
];

export function unreadFormatOf(name: string): UnreadFormat | undefined {
	return UNREAD_FORMATS.find(({ ending }) => ending.test(name));
}

/**
 * Counts some files by format, with the advice for each.
 * @param path the folder that holds them, or the only file
 */
export function unreadText(path: string, names: readonly string[]): string {
	const byEnding = Map.groupBy(names, (name) => unreadFormatOf(name)!.ending.exec(name)![0].toLowerCase());
	const texts = [...byEnding].map(([ending, { length }]) => {
		const command = `find ${quotePath(path)} -iname '*${ending}' -exec mogrify -format png {} +`;
		const { name, advice = `Convert with ImageMagick: \`${command}\`.` } = unreadFormatOf(ending)!;
		return `${name} files: ${length}. ${advice}`;
	});
	return texts.join(" ");
}
