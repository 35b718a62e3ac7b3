/** The limits on a file that a caller sends with a request. The dashboard imports this file, so it imports nothing. */

export const MAX_UPLOAD_MIB = 16;
export const MAX_UPLOAD_BYTES = MAX_UPLOAD_MIB * 2 ** 20;
/** A request holds the file in Base64, and up to 1 MiB of other parameters. */
export const MAX_UPLOAD_REQUEST_BYTES = 4 * Math.ceil(MAX_UPLOAD_BYTES / 3) + 2 ** 20;

export function describeLargeUpload(name: string): string {
	return `${name} is larger than the limit of ${MAX_UPLOAD_MIB} MiB. Remove the columns that the model does not need, compress the file with gzip, or save it as Parquet.`;
}
