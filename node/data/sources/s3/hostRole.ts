/**
 * Gets the keys of the role that AWS gives this machine or container, in the order of AWS's default chain. The environment
 * selects one source, and its failure never leads to the next, whose role may have other rights.
 */
import { fromTokenFile } from "@aws-sdk/credential-provider-web-identity";
import { badCredentials } from "../credentials.ts";

export const HOST_ROLE_KEY = "data.streaming.remote.allowHostRole";
/** IMDSv1 answers any forged GET request, so it is no fallback. */
export const METADATA_OPTIONS = { ec2MetadataV1Disabled: true, timeout: 2000, maxRetries: 2 };

type Assumer = NonNullable<Parameters<typeof fromTokenFile>[0]>["roleAssumerWithWebIdentity"];

export const isMetadataDisabled = () => /^(?!false$)./i.test(process.env.AWS_EC2_METADATA_DISABLED ?? "");

/**
 * @returns the provider, and what to say if it fails. Its own message may quote a token.
 * @throws AlthingError `data.credentials` if the environment allows no source
 */
export async function hostRoleProvider(
	file: string,
	roleAssumerWithWebIdentity: NonNullable<Assumer>,
): Promise<{ provide: () => Promise<unknown>; failure: string }> {
	const { env } = process;
	if (env.AWS_WEB_IDENTITY_TOKEN_FILE)
		return {
			provide: fromTokenFile({ roleAssumerWithWebIdentity }),
			failure: "names the host's role, but AWS_ROLE_ARN is not set together with AWS_WEB_IDENTITY_TOKEN_FILE",
		};

	if (env.AWS_CONTAINER_CREDENTIALS_RELATIVE_URI || env.AWS_CONTAINER_CREDENTIALS_FULL_URI) {
		const { fromHttp } = await import("@aws-sdk/credential-provider-http");
		return {
			provide: () => fromHttp({ ...METADATA_OPTIONS, maxRetries: 1 })(),
			failure:
				"names the host's role, but the container's credentials endpoint gave no keys. Check the ECS task role, or the EKS Pod Identity association and its agent",
		};
	}

	if (isMetadataDisabled())
		throw badCredentials(
			file,
			"names the host's role, but AWS_EC2_METADATA_DISABLED is set, and no container role is configured",
		);
	const { fromInstanceMetadataSource } = await import("@smithy/credential-provider-imds");
	return {
		provide: fromInstanceMetadataSource(METADATA_OPTIONS),
		failure:
			"names the host's role, but EC2's metadata service (IMDSv2) gave no keys. Attach a role to the instance. In a container, also raise the instance's metadata hop limit to 2",
	};
}
