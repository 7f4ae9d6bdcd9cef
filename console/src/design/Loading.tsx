export function Loading() {
  return (
    <div className="skeleton" role="status">
      <span className="visually-hidden">Loading</span>
      <i />
      <i />
      <i />
    </div>
  );
}
