/**
 * Gets keys from AWS's provider for the source that a credentials file names. No default chain is used, and a profile
 * that could reach any server but STS is refused. scripts/bundle.ts leaves their providers out of the package.
 */
import { stat } from "node:fs/promises";
import { homedir } from "node:os";
import { fromIni } from "@aws-sdk/credential-provider-ini";
import { fromTokenFile } from "@aws-sdk/credential-provider-web-identity";
import { parseKnownFiles } from "@smithy/core/config";
import { AlthingError } from "../../../../crypto/error.ts";
import { type BucketCredentials, badCredentials } from "../credentials.ts";
import { DEFAULT_REGION, stsUrl } from "./endpoint.ts";
import { assumeRole, keysSchema, type TokenService } from "./sts.ts";

type Profiles = Awaited<ReturnType<typeof parseKnownFiles>>;

/**
 * Returns the keys, with the bucket's region and endpoint, for which a profile can have defaults.
 * @throws AlthingError `data.credentials`; S3Failure from STS
 */
export async function provideLogin(
	credentials: BucketCredentials,
	file: string,
	{ bucket, connector }: Pick<TokenService, "bucket" | "connector">,
) {
	const { profile, webIdentity } = credentials;
	const named = profile === undefined ? undefined : await checkedProfile(profile, credentials, file);
	const region = credentials.region ?? named?.region ?? (process.env.AWS_REGION || DEFAULT_REGION);
	const endpoint = credentials.endpoint ?? named?.endpoint;

	const url = stsUrl({ region, endpoint: credentials.stsEndpoint ?? endpoint }, file);
	const service = { url, region, connector, bucket };
	const roleAssumerWithWebIdentity = (parameters: object) => assumeRole(service, parameters);
	const provider = named
		? fromIni({
				...named.selection,
				roleAssumerWithWebIdentity,
				roleAssumer: (signer, parameters) => assumeRole(service, parameters, signer),
			})
		: fromTokenFile({
				...(webIdentity?.tokenFile && { webIdentityTokenFile: webIdentity.tokenFile }),
				...(webIdentity?.roleArn && { roleArn: webIdentity.roleArn }),
				roleAssumerWithWebIdentity,
			});

	try {
		return { keys: keysSchema.parse(await provider()), region, endpoint };
	} catch (error) {
		throw error instanceof AlthingError ? error : badCredentials(file, explained(error, profile));
	}
}

/** The providers' messages quote a process's arguments and output. */
function explained(error: unknown, profile: string | undefined): string {
	const { syscall, code } = error as NodeJS.ErrnoException;
	if (syscall !== undefined) return `leads to a web identity token file that cannot be read (${code})`;
	return profile === undefined
		? "needs tokenFile and roleArn in webIdentity, because AWS_WEB_IDENTITY_TOKEN_FILE or AWS_ROLE_ARN is not set. On EKS, annotate the pod's service account with the role"
		: `names the profile ${profile}, whose credential_process failed or printed no valid, unexpired keys. Run its command as the node's user to see why`;
}

/** Reads AWS's files anew. The provider then takes the checked text from AWS's cache. */
async function checkedProfile(profile: string, { configFile, endpoint }: BucketCredentials, file: string) {
	const { AWS_CONFIG_FILE, AWS_SHARED_CREDENTIALS_FILE } = process.env;
	const expanded = (path: string) => path.replace(/^~(?=\/)/, homedir);
	const configFilepath = expanded(configFile ?? (AWS_CONFIG_FILE || "~/.aws/config"));
	const filepath = expanded(AWS_SHARED_CREDENTIALS_FILE || "~/.aws/credentials");
	const selection = { profile, configFilepath, filepath };
	const profiles = await parseKnownFiles({ ...selection, ignoreCache: true });

	// Whoever can write to these files chooses a command that the node runs.
	for (const path of [configFilepath, filepath]) {
		const found = await stat(path).catch(() => undefined);
		if (found?.isFile() && ((found.mode & 0o022) !== 0 || ![0, process.geteuid?.()].includes(found.uid)))
			throw badCredentials(
				file,
				`leads to ${path}, which another user can change. Give it to the node's user or root, and run: chmod go-w ${path}`,
			);
	}

	const problem = problemOf([profile], profiles, `${configFilepath} or ${filepath}`);
	if (problem !== undefined) throw badCredentials(file, `leads to the profile ${problem}`);
	const { region, endpoint_url, services } = profiles[profile]!;
	if (services !== undefined && endpoint === undefined)
		throw badCredentials(
			file,
			`needs an endpoint, because the node does not read the services of the profile ${profile}`,
		);
	return { selection, region, endpoint: endpoint_url };
}

/** @param chain the names of profiles, each followed by its source_profile */
function problemOf(chain: readonly string[], profiles: Profiles, files: string): string | undefined {
	const name = chain.at(-1)!;
	const keys = profiles[name];
	if (keys === undefined) return `${name}, which the node cannot find in ${files}`;
	if (keys.credential_source)
		return `${name}, which has a credential_source. The node never contacts a metadata address: use source_profile, credential_process or a web identity token`;
	if (keys.mfa_serial) return `${name}, which needs an MFA code. Use a role that needs none`;

	const hasKeys = keys.aws_access_key_id && keys.aws_secret_access_key;
	const source = keys.role_arn && keys.source_profile;
	if (source && !(hasKeys && chain.length > 1))
		return chain.slice(0, -1).includes(name)
			? `${name}, whose source_profile leads back to it`
			: problemOf([...chain, source], profiles, files);
	if (hasKeys || keys.credential_process || (keys.role_arn && keys.web_identity_token_file)) return undefined;
	return `${name}, which has no keys, role or credential_process. To use single sign-on, name another profile with credential_process = aws configure export-credentials --profile ${name}`;
}
