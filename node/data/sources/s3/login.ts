/** The keys that sign a request to S3. Each thread renews its temporary keys itself, so no task carries a secret. */
import { type Connector, unlessAborted } from "#node/outbound/connector.ts";
import {
	type BucketCredentials,
	badCredentials,
	bucketCredentialsSchema,
	readCredentials,
} from "../credentials.ts";
import { DEFAULT_REGION } from "./endpoint.ts";
import { type Keys, keysSchema } from "./sts.ts";

export interface Login {
	readonly keys: Keys;
	readonly region: string;
	readonly endpoint: string | undefined;
	/** Makes the next request ask the provider again. Absent for keys that are written in the credentials file. */
	readonly discard?: () => void;
}

export interface LoginRequest {
	readonly credentialsFile: string;
	readonly bucket: string;
	readonly connector: Connector;
	readonly allowHostRole?: boolean | undefined;
	readonly timeoutMs: number;
	readonly signal: AbortSignal | undefined;
}

interface Lease {
	/** The content of the credentials file and the permission for the host's role, as JSON. */
	readonly source: string;
	login?: Login | undefined;
	renewAtMs: number;
	/** Shared by all requests, so that a process that hangs is not started again. */
	renewal?: Promise<Login> | undefined;
}

const RENEWAL_MARGIN_MS = 5 * 60_000;

/** By the path of the credentials file. */
const leases = new Map<string, Lease>();

/**
 * Returns keys that have not expired. The file is read for each request, so it can be replaced during a pass.
 * @throws AlthingError `data.credentials`, `keystore.permissions`; S3Failure from STS
 */
export async function logIn(request: LoginRequest): Promise<Login> {
	const { credentialsFile: file, timeoutMs, signal } = request;
	const credentials = await readCredentials(file, bucketCredentialsSchema);
	const { keyId, secret, sessionToken, region = DEFAULT_REGION, endpoint } = credentials;
	if (keyId !== undefined)
		return {
			keys: keysSchema.parse({ accessKeyId: keyId, secretAccessKey: secret, sessionToken }),
			region,
			endpoint,
		};

	const source = JSON.stringify([credentials, request.allowHostRole === true]);
	if (leases.get(file)?.source !== source) leases.set(file, { source, renewAtMs: 0 });
	const lease = leases.get(file)!;
	if (lease.login && Date.now() < lease.renewAtMs) return lease.login;

	lease.renewal ??= renew(lease, credentials, request).finally(() => {
		lease.renewal = undefined;
	});
	const timeout = AbortSignal.timeout(timeoutMs);
	try {
		return await unlessAborted(lease.renewal, AbortSignal.any([timeout, ...(signal ? [signal] : [])]));
	} catch (error) {
		// An outage of the provider must not end a pass whose keys are still valid.
		if (lease.login && Date.now() < lease.login.keys.expiration.getTime()) return keep(lease, lease.login);
		if (error !== timeout.reason) throw error;
		throw badCredentials(
			file,
			`names a source that gave no keys within ${timeoutMs / 1000} s. Check that STS can be reached, and stop any credential_process that is waiting for input`,
		);
	}
}

async function renew(lease: Lease, credentials: BucketCredentials, request: LoginRequest): Promise<Login> {
	const provided = await (await import("./providers.ts")).provideLogin(
		credentials,
		request.credentialsFile,
		request,
	);
	if (provided.keys.expiration.getTime() <= Date.now())
		throw badCredentials(
			request.credentialsFile,
			"names a source whose keys have expired. Check this machine's clock",
		);

	const discard = () => {
		if (lease.login?.keys === provided.keys) lease.login = undefined;
	};
	return keep(lease, { ...provided, discard });
}

/** Plans the renewal for five minutes before the keys expire, or halfway there if they have less than ten left. */
function keep(lease: Lease, login: Login): Login {
	const expiresMs = login.keys.expiration.getTime();
	lease.renewAtMs = expiresMs - Math.min(RENEWAL_MARGIN_MS, (expiresMs - Date.now()) / 2);
	lease.login = login;
	return login;
}
