export function isExcused(_network: unknown, _from: string, _error: unknown): boolean {
	return false;
}
