/** When the node begins to warn of something that expires. */

const DAY_MS = 86_400_000;

/** The number of days of warning. */
export const NOTICE_DAYS = { request: 3, token: 14, certificate: 21, term: 30 } as const;

/** The longest lifetime of an issued token. */
export const MAX_TOKEN_DAYS = 366;

/** The response header that warns the holder of a token that expires soon. Its sentence is percent-encoded UTF-8. */
export const WARNING_HEADER = "althing-warning";

/** Whether something has not ended, but is within its notice. A short life has its last quarter as notice. */
export function isEndingSoon(
	{ startMs, endMs }: { readonly startMs: number; readonly endMs: number },
	noticeDays: number,
	nowMs: number,
): boolean {
	const leftMs = endMs - nowMs;
	return leftMs > 0 && leftMs < Math.min(noticeDays * DAY_MS, (endMs - startMs) / 4);
}

/** Whether a token is valid, but expires soon. */
export function isTokenEnding(
	token: { readonly createdAt: string; readonly expiresAt: string | null; readonly revokedAt: string | null },
	nowMs: number,
): boolean {
	if (token.expiresAt === null || token.revokedAt !== null) return false;
	const life = { startMs: Date.parse(token.createdAt), endMs: Date.parse(token.expiresAt) };
	return isEndingSoon(life, NOTICE_DAYS.token, nowMs);
}
