/** How node.yaml names another system. The configuration goes into the audit log, so secrets are named by their files. */
import { z } from "zod";

export const httpUrl = z
	.url({ protocol: /^https?$/, abort: true, error: "an https:// or http:// address is expected" })
	.refine((text) => {
		const { username, password } = new URL(text);
		return username === "" && password === "";
	}, "a user or password does not belong in an address");

/** Absolute, or relative to the data directory. */
export const filePath = z.string().min(1);

/** Keys of every destination. */
export const destinationKeys = {
	allowPrivate: z.boolean().default(false).describe("Allow loopback and private addresses."),
	certificateAuthority: filePath
		.optional()
		.describe("PEM file with the server's certificate authority, in place of the public ones."),
};

export const loginKeys = {
	login: z
		.strictObject({
			user: z.string().min(1).describe("User name."),
			passwordFile: filePath.describe("File with the password."),
		})
		.optional()
		.describe("For a server that asks for a password."),
};

/** Keys of a destination that speaks HTTP, beside its address. */
export const httpDestinationKeys = {
	...destinationKeys,
	...loginKeys,
	tokenFile: filePath.optional().describe("File with a bearer token, which is sent in place of a login."),
};

export type Destination = z.output<z.ZodObject<typeof destinationKeys>>;
export type HttpDestination = z.output<z.ZodObject<typeof httpDestinationKeys>>;
