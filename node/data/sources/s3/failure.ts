/** Errors of S3. They never quote the server, whose answers echo credentials and keys with partition values. */
import type { IncomingMessage } from "node:http";
import { AlthingError } from "../../../../crypto/error.ts";

export class S3Failure extends AlthingError {
	/** Whether the same request may succeed later. */
	readonly isTransient: boolean;
	/** The HTTP status, or 0 if the server did not refuse the request. */
	readonly status: number;
	/** Whether the bucket is missing, and not just an object. */
	readonly lacksBucket: boolean;

	/** @param why whole sentences */
	constructor(bucket: string, why: string, { isTransient = false, status = 0, lacksBucket = false } = {}) {
		super("data.unreadable", `Cannot read from s3://${bucket}. ${why}`, { bucket });
		this.isTransient = isTransient;
		this.status = status;
		this.lacksBucket = lacksBucket;
	}
}

/** A page of 1,000 keys of 1,024 escaped bytes has less than 4 MiB. */
const MAX_DOCUMENT_BYTES = 8 * 2 ** 20;
const TRANSIENT_STATUSES = [408, 429, 500, 502, 503, 504];
const CHECK_REGION = "Check region and endpoint in the credentials file";
const ADVICE = new Map([
	["AuthorizationHeaderMalformed", CHECK_REGION],
	["ExpiredToken", "Renew the credentials in the credentials file"],
	["InvalidAccessKeyId", "Check keyId in the credentials file"],
	["InvalidObjectState", "Restore the archived objects"],
	["InvalidToken", "Check sessionToken in the credentials file"],
	["NoSuchBucket", "Check the bucket's name"],
	["RequestTimeTooSkewed", "Set this machine's clock"],
	["SignatureDoesNotMatch", "Check secret in the credentials file"],
]);

/** Explains an answer that is no success. */
export async function refusalOf(bucket: string, answer: IncomingMessage): Promise<S3Failure> {
	const status = answer.statusCode ?? 0;
	const code = /<Code>(\w+)<\/Code>/.exec(await documentOf(bucket, answer))?.[1] ?? "";
	const isTransient = TRANSIENT_STATUSES.includes(status) || code === "RequestTimeout";
	const advice = ADVICE.get(code) ?? (isTransient ? "Try again later" : adviceFor(status));
	const named = ADVICE.has(code) ? ` (${code})` : "";
	return new S3Failure(bucket, `The server answered HTTP ${status}${named}. ${advice}.`, {
		isTransient,
		status,
		lacksBucket: code === "NoSuchBucket",
	});
}

function adviceFor(status: number): string {
	if (status === 401 || status === 403) return "The credentials need s3:ListBucket and s3:GetObject";
	return status >= 300 && status < 400 ? `The node follows no redirect. ${CHECK_REGION}` : CHECK_REGION;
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
