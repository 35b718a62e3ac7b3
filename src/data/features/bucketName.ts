/** Returns the name of a bucket in a schema, such as `#0123`. */
export function bucketName(bucket: number): string {
	return `#${String(bucket).padStart(4, "0")}`;
}
