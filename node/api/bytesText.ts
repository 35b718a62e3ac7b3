/** Formats a size in the largest binary unit that it reaches, such as `5.9 MiB`. */
export function bytesText(sizeBytes: number): string {
	if (sizeBytes < 1024) return `${sizeBytes} B`;
	const exponent = Math.min(4, Math.floor(Math.log2(sizeBytes) / 10));
	return `${(sizeBytes / 1024 ** exponent).toFixed(1)} ${["KiB", "MiB", "GiB", "TiB"][exponent - 1]}`;
}
