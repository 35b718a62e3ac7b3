/** S3 addresses, and the servers of a bucket and of its keys. */
import { isLoopback } from "#node/outbound/loopback.ts";
import { endpointOf } from "#node/outbound/proxy.ts";
import { badCredentials } from "../credentials.ts";

export const DEFAULT_REGION = "us-east-1";
const SCHEME = "s3://";
/** Link-local addresses, and the other addresses of the clouds' metadata services, as a URL normalizes them. */
const METADATA_HOST =
	/^(?:(?:169\.254\.\d+\.\d+|100\.100\.100\.200|metadata\.google\.internal\.?)$|\[(?:::ffff:a9fe|fd00:ec2|fe80):)/;

interface Place {
	readonly region?: string | undefined;
	readonly endpoint?: string | undefined;
}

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
export function bucketUrl(bucket: string, place: Place, file: string): URL {
	const server = serverOf("s3", place, file);
	// Amazon's wildcard certificate does not cover a name with dots.
	const isInHost = place.endpoint === undefined && /^[a-z\d-]+$/.test(bucket);
	return isInHost ? new URL(`https://${bucket}.${server.host}/`) : new URL(`/${bucket}/`, server);
}

/** Returns the https:// address of an object that needs no credentials. @param url with its key escaped */
export function locatePublicObject(url: string): URL {
	// S3 reads a plus sign in a path as a space.
	const { bucket, key } = bucketAndKey(url.replaceAll("+", "%2B"));
	// Amazon's global name serves a bucket of any region, but its certificate does not cover a name with dots.
	if (/^[a-z\d-]+$/.test(bucket)) return new URL(`https://${bucket}.s3.amazonaws.com/${key}`);
	return new URL(`https://s3.amazonaws.com/${bucket}/${key}`);
}

/** Returns the URL of the Security Token Service. @throws as {@link bucketUrl} */
export function stsUrl(place: Place, file: string): URL {
	return serverOf("sts", place, file);
}

function serverOf(service: string, { region = DEFAULT_REGION, endpoint }: Place, file: string): URL {
	const refuse = (why: string) => badCredentials(file, why);
	if (!/^[\w-]+$/.test(region)) throw refuse("needs a region such as eu-central-1");
	if (endpoint === undefined)
		return new URL(`https://${service}.${region}.amazonaws.com${region.startsWith("cn-") ? ".cn" : ""}`);

	const url = URL.parse(endpoint.includes("://") ? endpoint : `https://${endpoint}`);
	if (url === null || url.href !== `${url.origin}/`)
		throw refuse("needs an endpoint of the form HOST[:PORT]");
	if (url.protocol !== "https:" && !(url.protocol === "http:" && isLoopback(endpointOf(url).host)))
		throw refuse("needs an https:// endpoint. Only a loopback address may use http://");
	if (METADATA_HOST.test(url.hostname))
		throw refuse("names a metadata address, which the node never contacts");
	return url;
}
