/** A wall clock in Unix milliseconds. Tests substitute one that they control. */
export interface Clock {
	nowMs(): number;
}
