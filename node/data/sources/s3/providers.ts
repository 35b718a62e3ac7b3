/**
 * Gets keys from AWS's provider for the source that a credentials file names. A source that could reach any server but STS
 * is refused, unless the operator allows the host's role. scripts/bundle.ts leaves unused providers out of the package.
 */
import { stat } from "node:fs/promises";
import { homedir } from "node:os";
import { fromIni } from "@aws-sdk/credential-provider-ini";
import { fromTokenFile } from "@aws-sdk/credential-provider-web-identity";
import { parseKnownFiles } from "@smithy/core/config";
import { AlthingError } from "#crypto/error.ts";
import { formatOption, quotePath } from "#src/shell.ts";
import { type BucketCredentials, badCredentials } from "../credentials.ts";
import { DEFAULT_REGION, stsUrl } from "./endpoint.ts";
import { HOST_ROLE_KEY, hostRoleProvider, isMetadataDisabled, METADATA_OPTIONS } from "./hostRole.ts";
import { assumeRole, keysSchema, type TokenService } from "./sts.ts";

const NEEDS_PERMISSION = `The node does not contact a metadata address unless node.yaml sets ${HOST_ROLE_KEY} to true`;

type Profiles = Awaited<ReturnType<typeof parseKnownFiles>>;

/**
 * Returns the keys, with the bucket's region and endpoint, for which a profile can have defaults.
 * @throws AlthingError `data.credentials`; S3Failure from STS
 */
export async function provideLogin(
	credentials: BucketCredentials,
	file: string,
	{
		bucket,
		connector,
		allowHostRole = false,
	}: Pick<TokenService, "bucket" | "connector"> & { readonly allowHostRole?: boolean | undefined },
) {
	const { profile, webIdentity, hostRole } = credentials;
	if (hostRole && !allowHostRole) throw badCredentials(file, `names the host's role. ${NEEDS_PERMISSION}`);
	const named =
		profile === undefined ? undefined : await checkedProfile(profile, credentials, file, allowHostRole);
	const region = credentials.region ?? named?.region ?? (process.env.AWS_REGION || DEFAULT_REGION);
	const endpoint = credentials.endpoint ?? named?.endpoint;

	const url = stsUrl({ region, endpoint: credentials.stsEndpoint ?? endpoint }, file);
	const service = { url, region, connector, bucket };
	const roleAssumerWithWebIdentity = (parameters: object) => assumeRole(service, parameters);
	const ofHost = hostRole && (await hostRoleProvider(file, roleAssumerWithWebIdentity));
	const ofFile = () =>
		named
			? fromIni({
					...named.selection,
					...METADATA_OPTIONS,
					roleAssumerWithWebIdentity,
					roleAssumer: (signer, parameters) => assumeRole(service, parameters, signer),
				})
			: fromTokenFile({
					...(webIdentity?.tokenFile && { webIdentityTokenFile: webIdentity.tokenFile }),
					...(webIdentity?.roleArn && { roleArn: webIdentity.roleArn }),
					roleAssumerWithWebIdentity,
				});

	try {
		return { keys: keysSchema.parse(await (ofHost?.provide ?? ofFile())()), region, endpoint };
	} catch (error) {
		throw error instanceof AlthingError
			? error
			: badCredentials(file, explained(error, profile, ofHost?.failure));
	}
}

/** The providers' messages quote a process's arguments and output. */
function explained(error: unknown, profile: string | undefined, ofHost: string | undefined): string {
	const { syscall, code } = error as NodeJS.ErrnoException;
	if (syscall === "open" || syscall === "read") return `leads to a token file that cannot be read (${code})`;
	if (ofHost !== undefined) return ofHost;
	return profile === undefined
		? "needs tokenFile and roleArn in webIdentity, because AWS_WEB_IDENTITY_TOKEN_FILE or AWS_ROLE_ARN is not set. On EKS, annotate the pod's service account with the role"
		: `names the profile ${profile}, whose credential_process failed or printed no valid, unexpired keys. Run its command as the node's user to see why. If it has a credential_source instead, check that this machine or container has a role`;
}

/** Reads AWS's files anew. The provider then takes the checked text from AWS's cache. */
async function checkedProfile(
	profile: string,
	{ configFile, endpoint }: BucketCredentials,
	file: string,
	allowHostRole: boolean,
) {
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
				`leads to ${path}, which another user can change. Make the node's user or root its owner, and run: chmod go-w ${quotePath(path)}`,
			);
	}

	const problem = problemOf([profile], profiles, `${configFilepath} or ${filepath}`, allowHostRole);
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
function problemOf(
	chain: readonly string[],
	profiles: Profiles,
	files: string,
	allowHostRole: boolean,
): string | undefined {
	const name = chain.at(-1)!;
	const keys = profiles[name];
	if (keys === undefined) return `${name}, which the node cannot find in ${files}`;
	if (keys.credential_source && !allowHostRole)
		return `${name}, which has a credential_source. ${NEEDS_PERMISSION}`;
	if (keys.mfa_serial) return `${name}, which needs an MFA code. Use a role that does not require MFA`;
	if (keys.credential_source) return sourceProblemOf(name, keys, chain.length === 1);

	const hasKeys = keys.aws_access_key_id && keys.aws_secret_access_key;
	const source = keys.role_arn && keys.source_profile;
	if (source && !(hasKeys && chain.length > 1))
		return chain.slice(0, -1).includes(name)
			? `${name}, whose source_profile leads back to it`
			: problemOf([...chain, source], profiles, files, allowHostRole);
	if (hasKeys || keys.credential_process || (keys.role_arn && keys.web_identity_token_file)) return undefined;
	return `${name}, which has no keys, role or credential_process. To use single sign-on, name another profile with credential_process = aws configure export-credentials ${formatOption("--profile", name)}`;
}

/** @param isNamed whether the credentials file names the profile, and not another profile */
function sourceProblemOf(name: string, keys: Profiles[string], isNamed: boolean): string | undefined {
	const { credential_source: source, source_profile, role_arn } = keys;
	if (source !== "Ec2InstanceMetadata" && source !== "EcsContainer")
		return `${name}, whose credential_source must be Ec2InstanceMetadata or EcsContainer`;
	if (source_profile) return `${name}, which has both a credential_source and a source_profile`;
	if (isNamed && !role_arn)
		return `${name}, which has a credential_source but no role_arn. To use the host's own role, replace the profile with hostRole: true`;
	if (source === "Ec2InstanceMetadata" && isMetadataDisabled())
		return `${name}, which needs EC2's metadata service, but AWS_EC2_METADATA_DISABLED is set`;
	return undefined;
}
