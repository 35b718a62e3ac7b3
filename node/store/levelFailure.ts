/** Classifies LevelDB errors as a held lock, a disk problem or damaged files. */
export interface LevelFailure {
	readonly kind: "locked" | "disk" | "damaged";
	readonly reason: string;
}

/** Matches system errors that indicate a disk problem rather than damaged files. */
const OF_THE_DISK =
	/No space left|quota exceeded|Read-only file system|Permission denied|not permitted|Input\/output error|Too many open files|Cannot allocate/i;

export function levelFailure(error: unknown): LevelFailure {
	const { code, message: reason } = deepest(error);
	if (code === "LEVEL_LOCKED") return { kind: "locked", reason };
	return { kind: OF_THE_DISK.test(reason) ? "disk" : "damaged", reason };
}

/** level wraps its native error: LEVEL_DATABASE_NOT_OPEN with the reason as cause. */
function deepest(error: unknown): { readonly code: string | undefined; readonly message: string } {
	const { cause, code, message } = error as { cause?: unknown; code?: string; message?: string };
	if (cause === undefined) return { code, message: message ?? String(error) };
	const below = deepest(cause);
	return { code: below.code ?? code, message: below.message };
}
