/**
 * Reads the credentials of a data source from a file that only the node's user can read. They are never
 * passed as arguments.
 */
import { readFile } from "node:fs/promises";
import { parse } from "yaml";
import { z } from "zod";
import { AlthingError } from "#crypto/error.ts";
import { decodedText } from "#src/data/textEncoding.ts";
import { refuseOpenToOthers } from "../../keystore/permissions.ts";
import { explainHiddenPath } from "../../lifecycle/hiddenPaths.ts";

const text = z.string().trim().min(1).optional();
/** The node, the command line and Ray workers have different working directories. */
const absolutePath = z.string().startsWith("/").optional();

/** The credentials of a Postgres role. Each of the optional keys asks for TLS. */
export const databaseCredentialsSchema = z.strictObject({
	user: z.string().min(1),
	password: z.string(),
	tls: z.literal(true).optional(),
	/** A PEM file with the server's certificate authority. It replaces all other authorities. */
	certificateAuthority: text,
	/** The name or address in the server's certificate, if the node connects to another, such as a tunnel's. */
	serverName: z.union([z.string().regex(/^[\w.-]{1,254}$/), z.ipv6()]).optional(),
});

/** The credentials of an S3 bucket, from one source: written keys, an AWS profile, a web identity token or the host's role. */
export const bucketCredentialsSchema = z
	.strictObject({
		keyId: text,
		secret: text,
		sessionToken: text,
		profile: text,
		configFile: absolutePath,
		webIdentity: z.strictObject({ tokenFile: absolutePath, roleArn: text }).optional(),
		hostRole: z.literal(true).optional(),
		region: text,
		/** The host of an S3-compatible store. */
		endpoint: text,
		stsEndpoint: text,
	})
	.refine(
		({ keyId, profile, webIdentity, hostRole }) =>
			[keyId, profile, webIdentity, hostRole].filter(Boolean).length === 1,
		"needs exactly one of keyId, profile, webIdentity and hostRole",
	)
	.refine(
		({ keyId, secret, sessionToken }) => (keyId ? secret : !secret && !sessionToken),
		"needs keyId and secret together",
	)
	.refine(({ profile, configFile }) => profile || !configFile, "needs a profile for its configFile");
export type BucketCredentials = z.output<typeof bucketCredentialsSchema>;

/** @param why continues "The credentials file PATH" */
export function badCredentials(path: string, why: string): AlthingError {
	const message = `The credentials file ${path} ${why}. ${explainHiddenPath(path) ?? ""}`.trimEnd();
	return new AlthingError("data.credentials", message, { path });
}

/**
 * Reads a YAML credentials file. Errors never quote its content.
 * @throws AlthingError `keystore.permissions` if other users can read it, `data.credentials` if it is missing
 *   or invalid
 */
export async function readCredentials<Schema extends z.ZodType>(
	path: string,
	schema: Schema,
): Promise<z.output<Schema>> {
	const refuse = (why: string) => badCredentials(path, why);
	let yaml: string;
	try {
		await refuseOpenToOthers(path);
		yaml = decodedText(await readFile(path));
	} catch (error) {
		if (error instanceof AlthingError) throw error;
		throw refuse(`cannot be read (${(error as NodeJS.ErrnoException).code ?? "unknown reason"})`);
	}
	let content: unknown;
	try {
		// The parser's warnings would print the line with the secret.
		content = parse(yaml, { logLevel: "error" });
	} catch {
		throw refuse("is not valid YAML");
	}
	const parsed = schema.safeParse(content);
	if (parsed.success) return parsed.data;
	const issue = parsed.error.issues[0];
	if (issue?.code === "custom") throw refuse(issue.message);
	const where =
		issue?.path.join(".") || (issue?.code === "unrecognized_keys" ? "an unknown key" : "the top level");
	throw refuse(
		`is not valid at ${where}; see docs/how-to/prepare-data.md (Postgres) or folders.md (S3) for its keys, and put the values in quotes`,
	);
}
