/** S3 addresses, and the server that holds a bucket. */
import { AlthingError } from "../../../../crypto/error.ts";
import { isLoopback } from "../../../outbound/loopback.ts";
import { endpointOf } from "../../../outbound/proxy.ts";

export const DEFAULT_REGION = "us-east-1";
const SCHEME = "s3://";

export function isOnS3(path: string): boolean {
	return path.startsWith(SCHEME);
}

/** Splits s3://BUCKET/KEY. The key is literal, as in the AWS CLI: `%20` is three characters. */
export function bucketAndKey(path: string): { readonly bucket: string; readonly key: string } {
	const [bucket = "", ...names] = path.slice(SCHEME.length).split("/");
	return { bucket, key: names.join("/") };
}

/**
 * Returns the URL to which a key is appended.
 * @param file the credentials file, for messages
 * @throws AlthingError `data.credentials`
 */
export function bucketUrl(
	bucket: string,
	{ region = DEFAULT_REGION, endpoint }: { region?: string | undefined; endpoint?: string | undefined },
	file: string,
): URL {
	const refuse = (why: string) =>
		new AlthingError("data.credentials", `The credentials file ${file} ${why}.`, { path: file });
	if (!/^[\w-]+$/.test(region)) throw refuse("needs a region such as eu-central-1");
	if (endpoint === undefined) {
		const host = `s3.${region}.amazonaws.com${region.startsWith("cn-") ? ".cn" : ""}`;
		// Amazon's wildcard certificate does not cover a name with dots.
		return new URL(/^[a-z\d-]+$/.test(bucket) ? `https://${bucket}.${host}/` : `https://${host}/${bucket}/`);
	}
	const url = URL.parse(endpoint.includes("://") ? endpoint : `https://${endpoint}`);
	if (url === null || url.href !== `${url.origin}/`)
		throw refuse("needs an endpoint of the form HOST[:PORT]");
	if (url.protocol !== "https:" && !(url.protocol === "http:" && isLoopback(endpointOf(url).host)))
		throw refuse("needs an https:// endpoint. Only a loopback address may use http://");
	return new URL(`/${bucket}/`, url);
}
