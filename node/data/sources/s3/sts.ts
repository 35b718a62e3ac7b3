/**
 * Asks AWS's Security Token Service (STS) for a role's temporary keys. AWS's own client would bypass the node's proxy
 * and authorities, and can ask a metadata address for its defaults.
 */
import aws4 from "aws4";
import { z } from "zod";
import type { Connector } from "#node/outbound/connector.ts";
import { explain, isTransientStatus, mayPass, OutboundError } from "#node/outbound/failure.ts";
import { fetchThrough } from "#node/outbound/http.ts";
import { elementOf, S3Failure } from "./failure.ts";

/** For keys that state no expiry, so that a changed profile takes effect without a restart. */
const DEFAULT_LIFETIME_MS = 15 * 60_000;

/** Keys that sign requests. A program's output often ends with a newline. */
export const keysSchema = z.object({
	accessKeyId: z.string().trim().min(1),
	secretAccessKey: z.string().trim().min(1),
	sessionToken: z.string().trim().default(""),
	expiration: z.coerce.date().default(() => new Date(Date.now() + DEFAULT_LIFETIME_MS)),
});
export type Keys = z.output<typeof keysSchema>;

export interface TokenService {
	readonly url: URL;
	readonly region: string;
	readonly connector: Connector;
	/** Named in errors. */
	readonly bucket: string;
}

const ADVICE = new Map([
	["AccessDenied", "Check the role's ARN and its trust policy"],
	["ExpiredToken", "Renew the keys of the source profile"],
	["ExpiredTokenException", "Renew the web identity token"],
	["InvalidClientTokenId", "Check the keys of the source profile"],
	["InvalidIdentityToken", "Check the token's audience and the role's identity provider"],
	["SignatureDoesNotMatch", "Check the keys of the source profile, and this machine's clock"],
	["ValidationError", "Check the role's ARN, session name and duration"],
]);

/**
 * Sends AssumeRole if `signer` is given, and AssumeRoleWithWebIdentity otherwise. It tries once.
 * @param parameters the action's, by their names in the STS API
 * @throws S3Failure, which never quotes the server
 */
export async function assumeRole(
	{ url, region, connector, bucket }: TokenService,
	parameters: object,
	signer?: aws4.Credentials,
): Promise<Keys> {
	const Action = signer ? "AssumeRole" : "AssumeRoleWithWebIdentity";
	const form = new URLSearchParams({ Action, Version: "2011-06-15" });
	for (const [name, value] of Object.entries(parameters))
		if (value !== undefined) form.set(name, String(value).trim());
	const headers = { "content-type": "application/x-www-form-urlencoded; charset=utf-8" };
	const sent = { method: "POST", body: String(form), headers };
	const signed = signer && aws4.sign({ ...sent, service: "sts", region, host: url.host }, signer).headers;

	const failure = (why: string, isTransient: boolean) =>
		new S3Failure(bucket, `STS at ${url.host} gave no keys for the role. ${why}`, { isTransient });
	const answer = await fetchThrough(connector)(url, {
		...sent,
		headers: (signed as typeof headers) ?? headers,
	}).catch((error) => {
		if (error instanceof OutboundError) throw failure(error.message, mayPass(error));
		throw failure(`The request failed: ${explain(error).reason}. Try again.`, true);
	});

	const xml = await answer.text();
	const keys = keysSchema.safeParse({
		accessKeyId: elementOf(xml, "AccessKeyId"),
		secretAccessKey: elementOf(xml, "SecretAccessKey"),
		sessionToken: elementOf(xml, "SessionToken"),
		expiration: elementOf(xml, "Expiration"),
	});
	if (answer.ok && keys.success) return keys.data;

	const code = elementOf(xml, "Code");
	const isTransient = isTransientStatus(answer.status) || /^(?:Throttling|IDPCommunicationError)$/.test(code);
	const advice =
		ADVICE.get(code) ?? (isTransient ? "Try again later" : "Check stsEndpoint in the credentials file");
	throw failure(
		`It answered HTTP ${answer.status}${ADVICE.has(code) ? ` (${code})` : ""}. ${advice}.`,
		isTransient,
	);
}
