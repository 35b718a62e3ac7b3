/** The roles of the admin RPC. Kept apart from the schemas so that the CLI starts without loading them. */
export const roles = ["admin", "data_scientist", "privacy_officer", "auditor"] as const;

/**
 * Whether a role acts for the data's owner, and may therefore get exact values about single records. Every other role
 * gets only what is public, or what a job or a query has released.
 */
export function ownsData(role: (typeof roles)[number] | undefined): boolean {
	return role === "admin" || role === "privacy_officer";
}
