/**
 * Reads the credentials of a data source from a file that only the node's user can read. They are never
 * passed as arguments.
 */
import { readFile } from "node:fs/promises";
import { parse } from "yaml";
import { z } from "zod";
import { AlthingError } from "../../../crypto/error.ts";
import { decodedText } from "../../../src/data/textEncoding.ts";
import { refuseOpenToOthers } from "../../keystore/permissions.ts";

/** The credentials of a Postgres role. */
export const databaseCredentialsSchema = z.strictObject({
	user: z.string().min(1),
	password: z.string(),
	/** A PEM file with the server's certificate authority. Defaults to the system's authorities. */
	certificateAuthority: z.string().min(1).optional(),
});

/** The credentials of an S3 bucket. */
export const bucketCredentialsSchema = z.strictObject({
	keyId: z.string().min(1),
	secret: z.string().min(1),
	sessionToken: z.string().min(1).optional(),
	region: z.string().min(1).optional(),
	/** The host of an S3-compatible store. */
	endpoint: z.string().min(1).optional(),
});

/**
 * Reads a YAML credentials file. Errors never quote its content.
 * @throws AlthingError `keystore.permissions` if other users can read it, `data.credentials` if it is missing
 *   or invalid
 */
export async function readCredentials<Schema extends z.ZodType>(
	path: string,
	schema: Schema,
): Promise<z.output<Schema>> {
	const refuse = (why: string): AlthingError =>
		new AlthingError("data.credentials", `The credentials file ${path} ${why}.`, { path });
	let text: string;
	try {
		await refuseOpenToOthers(path);
		text = decodedText(await readFile(path));
	} catch (error) {
		if (error instanceof AlthingError) throw error;
		throw refuse(`cannot be read (${(error as NodeJS.ErrnoException).code ?? "unknown reason"})`);
	}
	let content: unknown;
	try {
		// The parser's warnings would print the line with the secret.
		content = parse(text, { logLevel: "error" });
	} catch {
		throw refuse("is not valid YAML");
	}
	const parsed = schema.safeParse(content);
	if (parsed.success) return parsed.data;
	const issue = parsed.error.issues[0];
	const where =
		issue?.path.join(".") || (issue?.code === "unrecognized_keys" ? "an unknown key" : "the top level");
	throw refuse(
		`is not valid at ${where}; see docs/how-to/prepare-data.md for its keys, and put the values in quotes`,
	);
}
