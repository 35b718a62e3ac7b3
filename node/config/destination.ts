/**
 * The node.yaml keys that identify an external system. The configuration is recorded in the audit log, so
 * secrets are referenced by file.
 */
import { z } from "zod";

export const httpUrl = z
	.url({ protocol: /^https?$/, abort: true, error: "must be an https:// or http:// URL" })
	.refine((text) => {
		const { username, password } = new URL(text);
		return username === "" && password === "";
	}, "must not contain a user name or password");

/** A path that is absolute, or relative to the data directory. */
export const filePath = z.string().min(1);

/** The keys that every destination has. */
export const destinationKeys = {
	allowPrivate: z.boolean().default(false).describe("Allow loopback and private addresses."),
	certificateAuthority: filePath
		.optional()
		.describe("PEM file with the server's certificate authority. It replaces all other authorities."),
};

export const loginKeys = {
	login: z
		.strictObject({
			user: z.string().min(1).describe("User name."),
			passwordFile: filePath.describe("File with the password."),
		})
		.optional()
		.describe("Credentials, if the server requires a password."),
};

/** The keys of an HTTP destination, other than its URL. */
export const httpDestinationKeys = {
	...destinationKeys,
	...loginKeys,
	tokenFile: filePath.optional().describe("File with a bearer token, which is sent instead of `login`."),
};

export type Destination = z.output<z.ZodObject<typeof destinationKeys>>;
export type HttpDestination = z.output<z.ZodObject<typeof httpDestinationKeys>>;
