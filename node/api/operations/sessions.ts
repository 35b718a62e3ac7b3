/** Dashboard sessions, as the admin RPC lists them. */
import { z } from "zod";
import { role, time } from "../common.ts";

export const listedSession = z.object({
	id: z.string(),
	actor: z.string().describe("The name under which the session's actions are recorded."),
	identity: z.string().describe("The name of the access token, or the ID of the person who signed in."),
	role,
	issuer: z.string().optional().describe("The OpenID provider, if the person signed in there."),
	subject: z.string().optional().describe("The person's ID at that provider."),
	openedAt: time,
	expiresAt: time,
});

export type ListedSession = z.infer<typeof listedSession>;
