/** Errors of S3. They never quote the server, whose answers echo credentials and keys with partition values. */
import type { IncomingMessage } from "node:http";
import { AlthingError } from "#crypto/error.ts";
import { isTransientStatus } from "#node/outbound/failure.ts";

export class S3Failure extends AlthingError {
	/** Whether the same request may succeed later. */
	readonly isTransient: boolean;
	/** The HTTP status, or 0 if the server did not refuse the request. */
	readonly status: number;
	/** S3's name for the refusal, such as NoSuchBucket. Empty unless this file has advice for it. */
	readonly refusal: string;

	/** @param why whole sentences */
	constructor(bucket: string, why: string, { isTransient = false, status = 0, refusal = "" } = {}) {
		super("data.unreadable", `Cannot read from s3://${bucket}. ${why}`, { bucket });
		this.isTransient = isTransient;
		this.status = status;
		this.refusal = refusal;
	}
}

/** A page of 1,000 keys of 1,024 escaped bytes has less than 4 MiB. */
const MAX_DOCUMENT_BYTES = 8 * 2 ** 20;
const CHECK_REGION = "Check region and endpoint in the credentials file";
const ADVICE = new Map([
	["AuthorizationHeaderMalformed", CHECK_REGION],
	["ExpiredToken", "Renew the keys in the credentials file or its profile"],
	["InvalidAccessKeyId", "Check keyId in the credentials file, or the keys of its profile"],
	["InvalidObjectState", "Restore the archived objects"],
	["InvalidToken", "Check sessionToken in the credentials file, or the keys of its profile"],
	["NoSuchBucket", "Check the bucket's name"],
	["RequestTimeTooSkewed", "Set this machine's clock"],
	["SignatureDoesNotMatch", "Check secret in the credentials file, or the keys of its profile"],
]);

/** Returns the text of the first XML element with this name, or an empty string. */
export function elementOf(xml: string, name: string): string {
	return new RegExp(`<${name}>([^<]*)</${name}>`).exec(xml)?.[1]?.trim() ?? "";
}

/** Explains an answer that is no success. @param region the one for which the request was signed */
export async function refusalOf(bucket: string, region: string, answer: IncomingMessage): Promise<S3Failure> {
	const status = answer.statusCode ?? 0;
	const xml = await documentOf(bucket, answer);
	const code = elementOf(xml, "Code");
	const isTransient = isTransientStatus(status) || code === "RequestTimeout";
	const home = (status <= 400 && regionIn(answer, xml)) || region;
	const advice =
		home === region
			? (ADVICE.get(code) ?? (isTransient ? "Try again later" : adviceFor(status)))
			: `The bucket is in the region ${home}, not ${region}. Set region: ${home} in the credentials file`;
	const refusal = ADVICE.has(code) ? code : "";
	const why = `The server answered HTTP ${status}${refusal && ` (${refusal})`}. ${advice}.`;
	return new S3Failure(bucket, why, { isTransient, status, refusal });
}

/** Returns the bucket's region, if the answer has one in the form of a region's name. */
function regionIn({ headers }: IncomingMessage, xml: string): string | undefined {
	const target = `${elementOf(xml, "Endpoint")} ${headers.location}`;
	const inHost = /\bs3[.-](?:dualstack\.)?([a-z-]{5,30}-\d)\.amazonaws\.com/.exec(target)?.[1];
	const names = [headers["x-amz-bucket-region"], elementOf(xml, "Region"), inHost];
	return names.find((name): name is string => typeof name === "string" && /^[a-z][a-z\d-]{1,31}$/.test(name));
}

function adviceFor(status: number): string {
	if (status === 401 || status === 403) return "The credentials need s3:ListBucket and s3:GetObject";
	return status >= 300 && status < 400 ? `The node does not follow redirects. ${CHECK_REGION}` : CHECK_REGION;
}

export function badAnswer(bucket: string, what: string): S3Failure {
	return new S3Failure(bucket, `The server sent ${what}. Check that the endpoint is an S3 server.`);
}

/** Reads an XML body. @throws S3Failure above 8 MiB */
export async function documentOf(bucket: string, answer: AsyncIterable<Buffer>): Promise<string> {
	const chunks: Buffer[] = [];
	let sizeBytes = 0;
	for await (const chunk of answer) {
		sizeBytes += chunk.length;
		if (sizeBytes > MAX_DOCUMENT_BYTES) throw badAnswer(bucket, "a document of more than 8 MiB");
		chunks.push(chunk);
	}
	return Buffer.concat(chunks).toString();
}
