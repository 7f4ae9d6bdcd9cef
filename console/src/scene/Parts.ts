import {
  BoxGeometry,
  CylinderGeometry,
  EdgesGeometry,
  IcosahedronGeometry,
  LineBasicMaterial,
  LineSegments,
  Mesh,
  MeshBasicMaterial,
  MeshPhongMaterial,
  OctahedronGeometry,
  RingGeometry,
  SphereGeometry,
  TorusGeometry,
  Vector3,
  type BufferGeometry,
  type Material,
} from "three";
import { RoundedBoxGeometry } from "three/addons/geometries/RoundedBoxGeometry.js";
import { readToken } from "../design/theme";

const SHAPES = {
  agent: () => new OctahedronGeometry(0.55).scale(1, 1.25, 1).rotateY(0.4),
  incident: () => new IcosahedronGeometry(0.95).rotateY(0.3),
  workload: () => new RoundedBoxGeometry(0.8, 0.8, 0.8, 2, 0.08).rotateY(Math.PI / 4),
  statement: () => new SphereGeometry(0.17, 16, 12),
  disc: () => new CylinderGeometry(1, 1, 0.12, 72).translate(0, -0.06, 0),
  outline: () => new RingGeometry(0.99, 1, 96).rotateX(-Math.PI / 2).translate(0, 0.01, 0),
  rim: () => new RingGeometry(0.92, 1, 40).rotateX(-Math.PI / 2).translate(0, 0.01, 0),
  link: () => new CylinderGeometry(0.022, 0.022, 1, 6).rotateX(Math.PI / 2).translate(0, 0, 0.5),
};

/** Meshes coloured by design tokens. They share geometries and materials, so rebuilding the scene uploads nothing. */
export class Parts {
  private readonly resources = new Map<string, BufferGeometry | Material>();

  /** Create a shaded mesh. */
  createSolid(shape: keyof typeof SHAPES, token: string): Mesh {
    return new Mesh(this.share<BufferGeometry>(shape, SHAPES[shape]), this.getShadedMaterial(token));
  }

  /** Create a mesh in exactly the token's colour. */
  createFlat(shape: keyof typeof SHAPES, token: string, radius = 1): Mesh {
    const color = readToken(token);
    const mesh = new Mesh(
      this.share<BufferGeometry>(shape, SHAPES[shape]),
      this.share(`flat ${color}`, () => new MeshBasicMaterial({ color })),
    );
    mesh.scale.set(radius, 1, radius);
    return mesh;
  }

  createLink(from: Vector3, to: Vector3, token: string): Mesh {
    const mesh = this.createFlat("link", token);
    mesh.position.copy(from);
    mesh.scale.z = from.distanceTo(to);
    mesh.lookAt(to);
    return mesh;
  }

  /** Create one of `count` segments of the quorum ring. */
  createSegment(index: number, count: number, token: string): Mesh {
    const arc = (2 * Math.PI) / count;
    const geometry = this.share(`segment ${count}`, () =>
      new TorusGeometry(1.9, 0.13, 10, 32, arc * 0.92).rotateX(Math.PI / 2),
    );
    return new Mesh(geometry, this.getShadedMaterial(token))
      .rotateY(Math.PI / 2 - arc * (index + 0.04))
      .translateY(0.15);
  }

  createCage(token: string): LineSegments {
    const color = readToken(token);
    return new LineSegments(
      this.share("cage", () => new EdgesGeometry(new BoxGeometry(1.3, 1.7, 1.3)).rotateY(0.5).translate(0, 0.85, 0)),
      this.share(`line ${color}`, () => new LineBasicMaterial({ color })),
    );
  }

  dispose() {
    this.resources.forEach((resource) => resource.dispose());
  }

  private getShadedMaterial(token: string): Material {
    const color = readToken(token);
    return this.share(`shaded ${color}`, () => new MeshPhongMaterial({ color, shininess: 60 }));
  }

  private share<T extends BufferGeometry | Material>(key: string, create: () => T): T {
    if (!this.resources.has(key)) this.resources.set(key, create());
    return this.resources.get(key) as T;
  }
}
