/** The roles of the admin RPC. Kept apart from the schemas so that the CLI starts without loading them. */
export const roles = ["admin", "data_scientist", "privacy_officer", "auditor"] as const;
